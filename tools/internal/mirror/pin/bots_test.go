package pin_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"rules_tf_mirror/tools/internal/mirror/pin"
)

// propose edits a version in the locked.tfversions of some directories, as Renovate does, and commits that.
func (r *repository) propose(release string, names ...string) {
	exact := parseRequirement(release)
	for _, name := range names {
		record := *r.book[name]
		record.Blocks = slices.Clone(record.Blocks)
		for i, b := range record.Blocks {
			if b.Source == exact.Source {
				record.Blocks[i].Version = exact.Constraint
			}
		}
		r.book[name] = &record
	}
	r.commit()
}

func TestEditsOfABot(t *testing.T) {
	overruled := func(r *repository) (lines []string, err error) {
		res, err := r.run(r.parseFlags(""))
		r.must(err)
		return res.plan.OverruledBlocks()
	}
	stories{
		"the replaced version stays": func(r *repository) {
			r.propose("acme/widget 1.1.0", "dev", "prod")
			r.lock("")
			r.mirrors("acme/widget 1.0.0 unused; acme/widget 1.1.0")
		},
		"two versions stay until the next upgrade, because prod's may be the older": func(r *repository) {
			r.lockAndCommit("--upgrade=acme/widget:1.2.0 --root=//dev")
			r.propose("acme/widget 1.3.0", "dev", "prod")
			r.lockAndCommit("")
			r.mirrors("acme/widget 1.0.0 unused; acme/widget 1.2.0 unused; acme/widget 1.3.0")
			r.publish("acme/widget 1.4.0")
			r.lock("--upgrade=acme/widget:1.4.0")
			r.mirrors("acme/widget 1.3.0 unused; acme/widget 1.4.0")
		},
		"weekly edits leave only the two newest": func(r *repository) {
			for minor := 1; minor <= 4; minor++ {
				release := fmt.Sprintf("acme/widget 1.%d.0", minor)
				if minor > 3 {
					r.publish(release)
				}
				r.propose(release, "dev", "prod")
				r.lockAndCommit("")
			}
			r.mirrors("acme/widget 1.2.0 unused; acme/widget 1.3.0 unused; acme/widget 1.4.0")
		},
		"it stays although a constraint refuses the edit of one directory": func(r *repository) {
			r.root("prod", "acme/widget < 1.2")
			r.propose("acme/widget 1.2.0", "dev", "prod")
			r.lock("")
			r.mirrors("acme/widget 1.0.0 unused; acme/widget 1.1.0; acme/widget 1.2.0")
		},
		"a version beyond a nested constraint does not take dev down to prod's": func(r *repository) {
			r.publish("acme/cap/aws 1.0.0 requires acme/widget < 1.2")
			r.root("dev", widget+"; acme/cap/aws 1.0.0")
			r.root("prod", widget+"; acme/cap/aws 1.0.0")
			r.root("qa", "acme/widget 1.2.0")
			r.lockAndCommit("--upgrade --root=//dev")
			r.propose("acme/widget 1.2.0", "dev")
			r.lock("")
			r.has("dev", "acme/widget 1.1.0; acme/cap/aws 1.0.0")
			r.has("prod", "acme/widget 1.0.0; acme/cap/aws 1.0.0")
		},
		"a committed lock file does not undo the edit silently": func(r *repository) {
			r.trackedLockFile("prod", "acme/widget 1.0.0")
			r.propose("acme/widget 1.1.0", "prod")
			if _, err := overruled(r); !errors.Is(err, pin.ErrOverruledEdit) {
				r.Errorf("got %v, want ErrOverruledEdit", err)
			}
		},
		"if dev has that version, the lock file may have been rolled back, so the report explains it": func(r *repository) {
			r.lockAndCommit("--upgrade=acme/widget:1.1.0 --root=//dev")
			r.trackedLockFile("prod", "acme/widget 1.0.0")
			r.propose("acme/widget 1.1.0", "prod")
			if lines, err := overruled(r); err != nil || len(lines) != 2 {
				r.Errorf("got %q and %v, want an explanation and a command", lines, err)
			}
		},
		"an upgraded lock file needs no explanation": func(r *repository) {
			r.trackedLockFile("prod", "acme/widget 1.1.0")
			if lines, err := overruled(r); err != nil || len(lines) > 0 {
				r.Errorf("got %q and %v", lines, err)
			}
		},
	}.run(t, withWidget)
}
