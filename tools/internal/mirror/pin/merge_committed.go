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
	if m.Committed == nil || m.Committed.IsCorrupt || len(now) != 1 {
		return false
	}
	committed := versionIn(m.Committed)
	return len(committed) > 0 && !slices.Equal(now, committed)
}

// hasChangedConfig reports whether the configuration of a consumer, or of a local module that it calls, was edited after the merge commit.
// Such an edit has the same result as after any other commit: a looser constraint changes no version, and a stricter constraint does not
// bring back the version of a side.
func (m *Merge) hasChangedConfig(c *Consumer, now []string) bool {
	if len(now) != 1 {
		return false
	}
	return m.Edited[c.Dir] || slices.ContainsFunc(c.Config.Local, func(call config.Call) bool { return m.Edited[call.Dir] })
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
