package main

import (
	"testing"

	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/support/git"
)

func (w *team) expectConflictIn(name string) {
	w.Helper()
	if git.FindConflict([]byte(w.read(name))) == nil {
		w.Fatalf("%s has no conflict:\n%s", name, w.read(name))
	}
}

// Main rolls dev back. The other side upgrades its widget, and leaves its net alone.
func TestConflictOfARollbackAndAnUpgrade(t *testing.T) {
	t.Parallel()
	for name, before := range map[string]func(*team){
		"unmerged":          func(*team) {},
		"staged markers":    func(w *team) { w.git("add", "--all") },
		"committed markers": (*team).commit,
	} {
		t.Run(name, func(t *testing.T) {
			w := newAheadTeam(t)
			w.diverge(func() { w.setVersion("dev", "1.0.0") }, func() { w.upgrade("widget", "--root=//dev") })
			w.conflict("merge", "main")
			w.take("--ours", bazelLock)
			before(w)
			w.lock(codeDifference, "--check")
			w.lock(0, "--dry-run")
			w.expectConflictIn(versionsOfDir("dev"))
			w.relock()
			w.expect("dev", "net:1.0.0 widget:1.2.0")
			w.expect("prod", "net:1.0.0 widget:1.0.0")
		})
	}
}

func TestConflictOfARenamedSection(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]string{"upgrade": "1.2.0", "rollback": "1.0.0"} {
		t.Run(name, func(t *testing.T) {
			w := newAheadTeam(t)
			w.moveToSections("dev", "prod")
			w.lockAndCommit()
			w.diverge(func() { w.setVersion("dev", want) }, func() {
				w.move("dev", "trial")
				w.lock(0, "--moved=dev=trial")
			})
			w.conflict("merge", "main")
			w.expectConflictIn(tfversions.FileName)
			w.relock()
			w.expectBoth(map[string]string{"trial": want, "prod": "1.0.0"})
			w.expectSame("record of dev", (*tfversions.Record)(nil), w.recordOf("dev"))
		})
	}
}

// Only the merged constraint tells which side's version is allowed.
func TestConflictOfVersionsWaitsForThatOfTheCode(t *testing.T) {
	t.Parallel()
	for side, want := range map[string]string{"--ours": "1.2.0", "--theirs": "1.1.0"} {
		t.Run(side, func(t *testing.T) {
			w := newAheadTeam(t)
			require := func(constraint, version string) func() {
				return func() {
					w.replace("prod/main.tf", "~> 1.0", constraint)
					w.upgrade("widget:"+version, "--root=//prod")
				}
			}
			w.diverge(require("< 1.2", "1.1.0"), require(">= 1.0", "1.2.0"))
			w.conflict("merge", "main")
			w.take("--ours", bazelLock)
			w.lock(codeInput)
			w.expectConflictIn(versionsOfDir("prod"))
			w.take(side, "main.tf")
			w.relock()
			w.expect("prod", "net:1.0.0 widget:"+want)
			w.expect("dev", "net:1.1.0 widget:1.1.0")
		})
	}
}
