package syncer

import (
	"context"
	"fmt"

	"rules_tf_mirror/tools/internal/workspace/buildtree"
	"rules_tf_mirror/tools/internal/workspace/tgunits"
)

type reading = tgunits.Reading

// gatherAsLocked keeps a check passing in a workspace that an earlier revision has locked, which could evaluate fewer Terragrunt units.
// If mirror_json is out of date, but has exactly what that revision would write, the check reads the units as it did. That ends when
// locking records any of those units.
func gatherAsLocked(ctx context.Context, gather func(reading) (gathered, error)) (gathered, error) {
	g, err := gather(tgunits.Current)
	if err != nil || g.writes {
		return g, err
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
		format, dirs := "these Terragrunt units can be locked, but are not yet: %s", g.rules.units.NewlyKnown
		switch r {
		case tgunits.Uncopied:
			format, dirs = "the lock lacks local modules of these Terragrunt units, or has overwritten files: %s", g.rules.units.ChangedByCopying
		case tgunits.VerbatimStacks:
			format = "locking would add, change or remove these units of Terragrunt's stacks: %s"
			dirs = differingKeys(g.rules.units.StackSources, earlier.rules.units.StackSources)
		}
		list := buildtree.NewFindings(g.Unabridged).List(dirs)
		earlier.warnings = append(g.warnings, fmt.Sprintf(format, list)+". Run this command without --check")
		return earlier, nil
	}
	return g, nil
}

// earlierReadings returns those of the revisions that may have locked a workspace. A setting that a revision lacks rules it out.
func earlierReadings(g gathered) (readings []reading) {
	if len(g.rules.units.ChangedByCopying) > 0 {
		readings = append(readings, tgunits.Uncopied)
	}
	if !g.Lock.Request.Behavior.ChecksAllStackUnits && g.rules.units.StackSources != nil {
		readings = append(readings, tgunits.VerbatimStacks)
	}
	if !g.Lock.Request.IncrementalLock && len(g.rules.units.NewlyKnown) > 0 {
		readings = append(readings, tgunits.NoStacks)
	}
	return readings
}

// differingKeys returns those that only one of two maps has, or whose values differ.
func differingKeys(a, b map[string]string) (keys []string) {
	for key, value := range a {
		if other, exists := b[key]; !exists || other != value {
			keys = append(keys, key)
		}
	}
	for key := range b {
		if _, exists := a[key]; !exists {
			keys = append(keys, key)
		}
	}
	return keys
}

// isRecorded reports whether mirror_json and the lock files are up to date. It sends no request.
func isRecorded(ctx context.Context, g gathered) bool {
	g.rules.workspace = nil // which would adopt the choice
	c, err := choose(ctx, g, newCatalog(ctx, g), lockCommand)
	return err == nil && c.diff == "" && len(c.staleLocks) == 0 && !hasIncompleteTarget(c.plan)
}
