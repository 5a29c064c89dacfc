package syncer

import (
	"context"
	"fmt"

	"rules_tf_mirror/tools/internal/workspace/buildtree"
)

// gatherAsLocked keeps a check passing in a workspace that an earlier revision has locked, which could evaluate fewer Terragrunt units.
// If mirror_json is out of date, but has exactly what that revision would write, the check reads the units as it did. That ends when
// locking records any of those units. A workspace with incremental_lock is never that old, because that revision lacks the setting.
func gatherAsLocked(ctx context.Context, gather func(asEarlier bool) (gathered, error)) (gathered, error) {
	g, err := gather(false)
	if err != nil || g.writes || g.Lock.Request.IncrementalLock || len(g.rules.units.NewlyKnown) == 0 || isRecorded(ctx, g) {
		return g, err
	}
	earlier, err := gather(true)
	if err != nil || !isRecorded(ctx, earlier) {
		return g, nil
	}
	earlier.warnings = append(g.warnings, fmt.Sprintf("these Terragrunt units can be locked, but are not yet: %s. "+
		"Run this command without --check", new(buildtree.Findings).List(g.rules.units.NewlyKnown)))
	return earlier, nil
}

// isRecorded reports whether mirror_json and the lock files are up to date. It sends no request.
func isRecorded(ctx context.Context, g gathered) bool {
	g.rules.workspace = nil // which would adopt the choice
	c, err := choose(ctx, g, newCatalog(ctx, g), lockCommand)
	return err == nil && c.diff == "" && len(c.staleLocks) == 0 && !hasIncompleteTarget(c.plan)
}
