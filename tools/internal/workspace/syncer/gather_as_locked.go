package syncer

import (
	"context"
	"fmt"
	"reflect"
	"slices"

	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/workspace/buildtree"
	"rules_tf_mirror/tools/internal/workspace/tgunits"
)

type reading = tgunits.Reading

// gatherAsLocked keeps a check passing in a workspace that an earlier revision has locked, which could evaluate fewer Terragrunt units.
// If mirror_json is out of date, but has exactly what that revision would write, the check reads the units as it did. That ends when
// locking records any of those units.
func gatherAsLocked(ctx context.Context, gather func(reading) (gathered, error)) (gathered, error) {
	g, err := gather(tgunits.Current)
	if err != nil {
		return g, err
	}
	if g.writes {
		return withLockFilesResolved(ctx, g, gather)
	}
	readings := earlierReadings(g)
	if len(readings) == 0 || isRecorded(ctx, g) {
		return g, nil
	}
	for _, r := range readings {
		earlier, err := gather(r)
		if err != nil || !isRecorded(ctx, earlier) {
			continue
		}
		list := buildtree.NewFindings(g.Unabridged).List(readDifferently(g, earlier))
		earlier.warnings = append(g.warnings,
			fmt.Sprintf("a run without --check would add, change or remove these Terragrunt units: %s. Run this command without that flag", list))
		return earlier, nil
	}
	return g, nil
}

// earlierReadings returns those of the revisions that may have locked a workspace. A setting that a revision lacks rules it out.
func earlierReadings(g gathered) (readings []reading) {
	if len(g.rules.units.ChangedByCopying) > 0 {
		readings = append(readings, tgunits.Uncopied)
	}
	if g.Lock.Request.ServeUnits && !g.Lock.Request.Behavior.ChecksAllStackUnits {
		readings = append(readings, tgunits.VerbatimStacks)
	}
	if g.Lock.Request.ServeUnits && !g.Lock.Request.IncrementalLock {
		readings = append(readings, tgunits.NoStacks)
	}
	return readings
}

// readDifferently returns the directories that only one of two readings has, or whose requirements differ between them.
func readDifferently(a, b gathered) (dirs []string) {
	read := map[string][]any{}
	for _, t := range slices.Concat(a.input.Targets, b.input.Targets) {
		if !t.IsRoot && t.Config != nil {
			read[t.Dir] = append(read[t.Dir], []any{t.Config.Wants, t.Config.Modules, t.Config.Unknown, t.Config.Errors, t.Unit})
		}
	}
	for dir, both := range read {
		if len(both) == 1 || !reflect.DeepEqual(both[0], both[1]) {
			dirs = append(dirs, pin.LockDirOf(dir))
		}
	}
	return buildtree.Sorted(dirs)
}

// isRecorded reports whether mirror_json and the lock files are up to date. It sends no request.
func isRecorded(ctx context.Context, g gathered) bool {
	g.rules.workspace = nil // which would adopt the choice
	c, err := predict(ctx, g)
	return err == nil && c.diff == "" && len(c.staleLocks) == 0 && !hasIncompleteTarget(c.plan)
}
