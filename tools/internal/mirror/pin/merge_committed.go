package pin

import (
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
)

// This file tells the user's later changes from the effects of a merge that is already committed.
//
// Rule: while a merge commit is HEAD, every run still merges the versions of its sides, because the commit may have been made without a
// lock. But a version or a configuration that has changed since the merge commit is the user's choice, and the sides do not overrule it.
//
// Guarantee: once a merge is locked and committed, the next run does not undo an upgrade or a rollback on top of it.
//
// Example: prod has widget 1.0.0. Our side upgrades dev to 1.1.0, and their side upgrades dev to 1.2.0, so the merge commit has 1.2.0 for
// dev. The user then rolls dev back to 1.1.0. That looks as if Git had kept our files and lost their upgrade. But the merge commit has
// another version than the working tree, so dev stays at 1.1.0. prod has 1.0.0 throughout.
//
// While the merge is in progress, each function of this file returns false. The parameter now is the version in the working tree.
// Only a single version can be the user's choice: several are an unresolved conflict, and none means that Git has dropped the entry.

// hasChangedVersion reports whether the working tree has another version than the merge commit. versionIn finds the version in a commit.
func (m *Merge) hasChangedVersion(now []string, versionIn func(*State) []string) bool {
	if !m.hasCompleteCommit() || len(now) != 1 {
		return false
	}
	committed := versionIn(m.Committed)
	return len(committed) > 0 && !slices.Equal(now, committed)
}

// hasCompleteCommit reports whether the merge is committed with a version for each entry of mirror_json. If an entry has no version, the
// commit's mirror_json and lockfile contradict each other, so a comparison with them does not show what the user has changed.
func (m *Merge) hasCompleteCommit() bool { return m.Committed != nil && m.Committed.isComplete }

// hasChangedConfig reports whether the configuration of a target, or of a local module that it calls, was edited after the merge commit.
// Such an edit has the same result as after any other commit: a looser constraint changes no version, and a stricter constraint does not
// bring back the version of a side.
func (m *Merge) hasChangedConfig(t *Target, now []string) bool {
	if len(now) != 1 {
		return false
	}
	return m.Edited[t.Dir] || slices.ContainsFunc(t.Config.Local, func(call config.Call) bool { return m.Edited[call.Dir] })
}

// hasChangedConstraint reports whether a directory that a side lacks has another constraint than in the merge commit. The upgrade of a
// remote module can cause that without an edit of the directory's files, so hasChangedConfig does not notice it.
//
// Suppose that our side adds qa with widget 1.0.0 and dev's constraint, while their side upgrades the entry for that constraint to 1.1.0.
// The merge gives qa the 1.1.0 of their entry (see merge_added.go). Then a module's upgrade changes qa's constraint. Their side has no
// entry for the new constraint, so merging the sides again would take qa back to 1.0.0.
func (m *Merge) hasChangedConstraint(t *Target, use Use, now []string) bool {
	if !m.hasCompleteCommit() || len(now) != 1 {
		return false
	}
	isOnBothSides := !m.Ours.lacks(t.Dir) && !m.Theirs.lacks(t.Dir)
	switch {
	case t.HasRule(), isOnBothSides:
		return false
	case len(m.Committed.byDirectory()[t.LockDir()]) == 0:
		// The merge commit has kept the mirror_json of the side that lacks the directory. So the entry was lost in the merge, and the
		// directory's version still has to be recovered.
		return false
	case use.Kind == Provider:
		// Another directory may have had the new constraint already, so the entry in the merge commit has to name this directory's files.
		return !m.Committed.hadEntry(t, use, use.Constraint)
	}
	return len(m.Committed.items[use.Requirement]) == 0
}

// isAfterMerge reports whether an entry was added, or has changed its version, since the merge was committed.
func (m *Merge) isAfterMerge(e Entry) bool {
	if m.Committed == nil {
		return false
	}
	if m.Ours.Facts[e.Key()] == nil && m.Theirs.Facts[e.Key()] == nil { // neither side has selected a version for the entry
		return true
	}
	return m.hasChangedVersion(only(e.Version), func(s *State) []string { return only(e.Selected(s.Facts)) })
}
