package pin

import (
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/resolution"
)

// During a merge, the working tree has versions of both sides, so a report also compares the chosen versions with each side.

// WithoutRepairs returns changes without those that only give a directory back what it has in HEAD. Unless a merge is in progress, it
// returns all changes.
func (rp Report) WithoutRepairs(changes []resolution.Change, m Mirror, facts fact.Facts) []resolution.Change {
	if !rp.Merge.isInProgress() || len(changes) == 0 {
		return changes
	}
	head, hasMoved := rp.compareWithSide(rp.Merge.Ours, m, facts), map[place]bool{}
	for _, c := range resolution.Diff(head.Before, head.After) {
		hasMoved[place{holder: LockDirOf(c.Root), source: c.Source}] = true
	}
	return slices.DeleteFunc(slices.Clone(changes), func(c resolution.Change) bool {
		isNew := c.New != "" && rp.Merge.Ours.lacks(c.Root)
		return isDirectory(c.Root) && !isNew && !hasMoved[place{holder: LockDirOf(c.Root), source: c.Source}]
	})
}

// IsMerging reports whether a merge is in progress.
func (rp Report) IsMerging() bool { return rp.Merge.isInProgress() }

// Disputed returns the versions that differ between the sides of a merge in progress, for the directories that both sides have.
func (rp Report) Disputed(m Mirror, facts fact.Facts) []resolution.Disputed {
	if !rp.Merge.isInProgress() {
		return nil
	}
	ours, theirs := rp.Merge.Ours, rp.Merge.Theirs
	base := rp.compareWithSide(rp.Merge.Base, m, facts)
	all := resolution.Disputes(base, rp.compareWithSide(ours, m, facts), rp.compareWithSide(theirs, m, facts))
	return slices.DeleteFunc(all, func(d resolution.Disputed) bool {
		return isDirectory(d.Root) && (ours.lacks(d.Root) || theirs.lacks(d.Root))
	})
}

// compareWithSide returns what every directory had in one commit of a merge, and what it gets from the mirror m.
func (rp Report) compareWithSide(side *State, m Mirror, facts fact.Facts) resolution.Side {
	before, after := rp.Resolutions(rp.Revision(side), m, facts)
	return resolution.Side{Before: before, After: after}
}

// isDirectory reports whether the Root of a dependency is a directory, a label or a unit's file, rather than empty or MODULE.bazel.
func isDirectory(root string) bool { return root != "" && root != resolution.Workspace }
