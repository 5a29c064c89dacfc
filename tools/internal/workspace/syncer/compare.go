package syncer

import (
	"context"
	"maps"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/lock"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/resolution"
	"rules_tf_mirror/tools/internal/workspace/buildtree"
)

// compare returns what a choice changes about some stored files. verified is nil if nothing had to be verified.
func compare(g gathered, c choice, from pin.Baseline, verified fact.Facts) []resolution.Change {
	facts := verified
	if verified == nil || !g.hasFacts || g.Lock.Offline { // no package enters or leaves the lockfile
		facts = maps.Clone(g.facts)
		for key, version := range c.Selections {
			facts.Set(key, fact.Selection{Version: version})
		}
	}
	return resolution.Diff(c.plan.Resolutions(from, c.Mirror, facts))
}

// compareForLock returns what a choice changes in the working tree, and since the base revision. Without one, the two are the same.
func compareForLock(ctx context.Context, g gathered, c choice, verified fact.Facts) (pending, sinceBase []resolution.Change, err error) {
	var head *pin.State
	if c.plan.HandWritten && g.writes {
		head, _ = g.history(nil).At(ctx, "HEAD") // there may be no commit
	}
	pending = compare(g, c, c.plan.WorkingTree(head), verified)
	if g.Lock.Base == "" {
		return pending, pending, nil
	}
	base, err := g.history(c.plan.Targets).At(ctx, g.Lock.Base)
	if err != nil {
		return nil, nil, err
	}
	return pending, compare(g, c, c.plan.Revision(base), verified), nil
}

// outdatedFiles says how mirror_json, the lists in BUILD files and the marks of generated lock files have to change.
func outdatedFiles(g gathered, c choice, lists []buildtree.Change) (differences []lock.Difference) {
	add := func(file, name string, lines ...string) {
		differences = append(differences, lock.Difference{File: file, Name: name, Lines: lines, IsOutdated: true})
	}
	withoutHeader := func(diff string) []string { return strings.Split(strings.TrimSuffix(diff, "\n"), "\n")[2:] }
	if c.diff != "" {
		add(g.mirror.path, "requirements", withoutHeader(c.diff)...)
	}
	for _, change := range lists {
		add(g.abs(change.Path), "pins", withoutHeader(change.Diff())...)
	}
	for _, name := range g.locks.unmarked {
		add(g.abs(name), "mark", "+ the first line, which says that the file is generated")
	}
	return differences
}
