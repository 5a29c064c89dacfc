package pin

import (
	"reflect"
	"slices"

	"rules_tf_mirror/tools/internal/format/mirrorjson"
)

// A list that is recalled from a commit lacks what has happened since, such as an upgrade. This file finds that in the mirror.

// newerThanRecalled returns the version that the working tree has in place of a recalled list.
func (s *State) newerThanRecalled(t *Target, use Use) []string {
	lists := s.Lists[t.Label]
	if !lists.IsRecalled {
		return nil
	}
	holders := []string{t.holder()}
	if t.IsRoot {
		holders = append(holders, lists.Former)
	}
	if recorded := s.firstRecord(holders, use); len(recorded) > 0 {
		return recorded
	}
	listed := s.listed(t, use)
	switch {
	case slices.Contains(listed, s.records[place{PackageOf(t.Label), use.Source, use.Call.Site}]): // under another name
		return nil
	case s.isRevised(t.Directory(), use), s.hasLeft(use.Source, listed):
		return s.implied(t.Directory(), use, true)
	}
	return nil
}

// isRevised reports whether the mirror has changed for a use since the last commit. It then has a pin for each target of the directory
// whose version the entries do not imply.
func (s *State) isRevised(dir *Target, use Use) bool {
	switch {
	case s.Head == nil, !dir.Gathered, len(s.itemsOf(use.Source)) == 0:
		return false
	case s.hasLockedEntry(dir, use):
		return false
	case !s.hasCommittedItems(use.Source):
		return true
	}
	return !slices.Equal(s.implied(dir, use, true), s.Head.implied(dir, use, true))
}

// hasLockedEntry reports whether mirror_json has a directory's provider under the version of its lock file.
func (s *State) hasLockedEntry(dir *Target, use Use) bool {
	version, isLocked := dir.Config.Locked[use.Source]
	return isLocked && s.hadEntry(dir, use, version)
}

// hasLeft reports whether a target without a pin in mirror_json cannot have its one listed version, because no other entry selects it.
func (s *State) hasLeft(source string, listed []string) bool {
	others := filter(entriesFor(source, s.entries), func(e Entry) bool { return !s.isPin(e.Requirement) })
	return len(listed) == 1 && !versionsOf(others).has(source, listed[0])
}

// lostVersion returns the one version in a recalled list, unless mirror_json shows that a run has left it on purpose. A selection can
// also move because the lockfile was deleted, so that is reported as a change.
func (s *State) lostVersion(t *Target, use Use) string {
	if !s.Lists[t.Label].IsRecalled {
		return ""
	}
	switch listed := s.listed(t, use); {
	case len(listed) != 1:
	case !s.locked.has(use.Source, listed[0]), s.hasCommittedItems(use.Source):
		return listed[0]
	}
	return ""
}

// hasCommittedItems reports whether mirror_json says the same about a source as in the last commit.
func (s *State) hasCommittedItems(source string) bool {
	return s.Head != nil && reflect.DeepEqual(s.itemsOf(source), s.Head.itemsOf(source))
}

func (s *State) itemsOf(source string) map[string][]mirrorjson.Item {
	byConstraint := map[string][]mirrorjson.Item{}
	for r, items := range s.items {
		if r.Source == source {
			byConstraint[r.Constraint] = items
		}
	}
	return byConstraint
}
