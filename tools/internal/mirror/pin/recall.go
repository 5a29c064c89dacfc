package pin

import (
	"reflect"
	"slices"

	"rules_tf_mirror/tools/internal/format/mirrorjson"
)

// A list that is recalled from a commit lacks what has happened since, such as an upgrade. This file finds that in the mirror.

// recollection is the evidence on the version of a use whose list is recalled.
type recollection struct {
	listed  []string // in the commit
	pin     []string // in mirror_json
	implied []string // by the entries

	isRenamed   bool // the pin of a rule that is gone has the listed version
	hasLostPin  bool // the last commit has a pin for it, and mirror_json has none, although its entry has not moved
	hasMoved    bool // the mirror has left the listed version, or has changed and would have a pin for it
	isPinRecent bool // a run since the last commit has written the pin, and has reported its version
}

// newer returns the version that the working tree has in place of the listed one.
func (r recollection) newer() []string {
	switch {
	case len(r.pin) > 0:
		return r.pin
	case r.isRenamed, r.hasLostPin:
		return nil
	case r.hasMoved:
		return r.implied
	}
	return nil
}

// old returns the version that a change is reported from. Only a pin proves what a target had last. Without one, it may have been
// upgraded, or have been absent while the mirror changed, so the version that it does not get is reported.
func (r recollection) old() string {
	switch {
	case r.isInDoubt():
		return highest(r.implied)
	case len(r.listed) != 1, r.isPinRecent:
		return ""
	}
	return r.listed[0]
}

// isInDoubt reports whether the listed version is taken although the target may have been upgraded to that of its entry.
func (r recollection) isInDoubt() bool { return r.hasLostPin && len(r.implied) > 0 }

// recollect gathers the evidence on a use. There is none unless its list is recalled.
func (s *State) recollect(t *Target, use Use) recollection {
	lists := s.Lists[t.Label]
	if !lists.IsRecalled {
		return recollection{}
	}
	holders := []string{t.holder()}
	if t.IsRoot {
		holders = append(holders, lists.Former)
	}
	r := recollection{listed: s.listed(t, use), pin: s.firstRecord(holders, use)}
	if len(r.pin) > 0 {
		r.isPinRecent = s.locked.has(use.Source, highest(r.listed)) && !s.hasCommittedItems(use.Source)
		return r
	}
	dir := t.Directory()
	r.implied = s.implied(dir, use, true)
	r.isRenamed = slices.Contains(r.listed, s.records[place{PackageOf(t.Label), use.Source, use.Call.Site}])
	r.hasMoved = s.isRevised(dir, use) || s.hasLeft(use.Source, r.listed)
	if s.Head == nil {
		return r
	}
	if !r.isRenamed && slices.Equal(r.implied, s.Head.implied(dir, use, true)) {
		r.hasLostPin = len(common(s.Head.firstRecord(holders, use), r.listed)) > 0
	}
	if use.Kind == Module && len(r.listed) > 1 {
		r.listed = s.Head.ofCall(t, use, r.listed)
	}
	return r
}

// isRevised reports whether the mirror has changed for a use since the last commit. It then has a pin for each target of the directory
// that was present, and whose version the entries do not imply.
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
