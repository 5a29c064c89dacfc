package pin

import (
	"cmp"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/mirrorjson"
)

// This file decides the version of a directory that is missing on a side of a merge. It applies only if the directory has no Bazel rule.
//
// If only one side has the directory, that side has usually added or renamed it, and no file says which. A lock with --moved finds the
// directory under its former name on the other side, and needs nothing from this file. But the check and later locks usually run
// without --moved.
//
// Rule: the sides are merged as in merge.go. Where the base or a side lacks the directory, it counts with the version of its entry for the
// directory's constraint, if it has such an entry. A squash merge or a clean rebase would give the directory that version too.
//
// As an exception, the directory keeps its version in the working tree in three cases:
//
//  1. For at least one directory that is gone, a lock with --moved from that directory would choose this version.
//  2. The side with the directory has pinned this version, and no directory that is gone had it at the base. The pin was then chosen for
//     this directory, so the other side's change of the entry does not apply to it.
//  3. The side with the directory has no pin, and the working tree has one. A lock has then written the pin after Git combined the sides.
//
// A directory is gone if the side with the new directory has renamed or deleted it, while the base and the other side have it.
// For a directory that both sides lack, see isLockedAfterMerge.
//
// Guarantee: after a lock with --moved, the check and the next lock keep the version that it has chosen, unless the winner of the merge is
// excluded. Case 1 ignores exclusions, so it does not recognize the version that the lock has taken instead.
//
// Example: the entry selects dev's widget 1.0.0, and prod is pinned to 1.3.0. Our side renames prod to live, while their side rolls prod
// back to 1.1.0. A lock with --moved=prod=live gives live 1.1.0. The next lock cannot know that live was prod. It counts the entry's 1.0.0
// for the base and their side, and would mistake our 1.3.0 for an upgrade. But prod is gone, and its rename would result in 1.1.0, so live
// keeps that version by case 1.

// keepsVersionOfAdded reports whether a directory that a side lacks keeps its version in the working tree, pinned or not. If it does not,
// Merge.mergedVersion decides.
func (m *Merge) keepsVersionOfAdded(t *Target, use Use, now *State) bool {
	if m == nil || t.HasRule() {
		return false
	}
	if m.Ours.lacks(t.Dir) && m.Theirs.lacks(t.Dir) {
		return m.isLockedAfterMerge(t, use, now)
	}
	side, other, isAdded := m.onlySideWith(t.Dir)
	if !isAdded {
		return false
	}
	added := addedUse{
		source: use.Source, gone: m.goneFrom(side),
		now: now.pinned(t, use), isPinnedNow: len(now.firstPin(t.holders(), use)) > 0,
		own: side.pinned(t, use), ownPin: side.firstPin(t.holders(), use),
		baseEntry: highest(m.Base.pinned(t, use)), otherEntry: highest(other.pinned(t, use)),
	}
	return added.isResultOfRename(func(s sides) string { return s.winner(use.Requirement) }) || added.hasChosenPin()
}

// isLockedAfterMerge reports whether a directory that both sides lack has got its version after Git combined the sides. The versions of
// the sides are then outdated for that directory.
func (m *Merge) isLockedAfterMerge(t *Target, use Use, now *State) bool {
	// If mirror_json names the directory, a lock has recorded it. Otherwise its version comes from the entries. Those are settled once the
	// merge is committed with a mirror_json and a lockfile that agree.
	isLocked := now.names(t, use) || m.hasCompleteCommit()
	// A commit also lacks the directories in a Git submodule. If a side's mirror_json names the directory, it is older than the merge.
	return isLocked && !m.Ours.names(t, use) && !m.Theirs.names(t, use)
}

// onlySideWith returns the side that has a directory, and the other side, which lacks it. ok is false if both or neither have it.
func (m *Merge) onlySideWith(dir string) (side, other *State, ok bool) {
	switch oursHas, theirsHas := !m.Ours.lacks(dir), !m.Theirs.lacks(dir); {
	case oursHas && !theirsHas:
		return m.Ours, m.Theirs, true
	case theirsHas && !oursHas:
		return m.Theirs, m.Ours, true
	}
	return nil, nil, false
}

// addedUse has the versions of one source for a directory that only one side has. For a Git branch, the versions are commits.
type addedUse struct {
	source string
	gone   map[goneUse][]string // the directories that the side with the directory has renamed or deleted, for all sources

	now         []string // the version in the working tree, with or without a pin
	isPinnedNow bool

	own    []string // the version on the side that has the directory, with or without a pin
	ownPin []string // the pin on that side, if there is one

	// The versions that the base and the other side would give the directory: those of its entry, or the shared commits of a branch.
	baseEntry, otherEntry string
}

// isResultOfRename is case 1 of the exception. For each directory that is gone, it supposes that this one is its new name. It reports
// whether any such merge results in the working tree's version.
//
// winner merges the versions. Its argument has the side with the directory as ours, even if Git calls that side theirs.
func (a addedUse) isResultOfRename(winner func(sides) string) bool {
	for former := range a.gone {
		if former.source != a.source {
			continue
		}
		ifMoved := sides{base: only(cmp.Or(former.base, a.baseEntry)), ours: a.own, theirs: only(cmp.Or(former.other, a.otherEntry))}
		if slices.Contains(a.now, winner(ifMoved)) {
			return true
		}
	}
	return false
}

// hasChosenPin is cases 2 and 3 of the exception. It reports whether the working tree's version comes from a pin that was made for this
// directory, as opposed to a pin that a renamed directory has brought along.
func (a addedUse) hasChosenPin() bool {
	switch {
	case len(a.ownPin) == 0:
		return a.isPinnedNow // Git cannot have taken that pin from a side, so a lock has written it (case 3)
	case !slices.Equal(a.now, a.ownPin):
		return false // Git may have dropped the side's pin
	}
	// Case 2. If prod was pinned to 1.0.0 and is renamed to live, the pin comes along. It must not hide the other side's upgrade of prod.
	return !a.hasVersionOfGoneDirectory()
}

// hasVersionOfGoneDirectory reports whether a directory that is gone had, at the base, the version that this directory has on its side.
func (a addedUse) hasVersionOfGoneDirectory() bool {
	for former := range a.gone {
		if former.source == a.source && slices.Contains(a.own, former.base) {
			return true
		}
	}
	return false
}

// goneUse has the versions of one source in a directory that only one side has renamed or deleted: the version at the base, and the
// version on the other side, which still has the directory.
//
// A version is "" if that commit's mirror_json does not name the directory with the source. For example, if prod calls a remote module
// only through modules/app, the entry names modules/app. prod then has a version here only if it has a pin.
type goneUse struct{ source, base, other string }

// goneFrom returns the directories that only the given side has renamed or deleted, grouped by their versions.
func (m *Merge) goneFrom(side *State) map[goneUse][]string {
	m.findGone.Do(func() {
		m.gone = map[*State]map[goneUse][]string{m.Ours: goneUses(m.Base, m.Ours, m.Theirs), m.Theirs: goneUses(m.Base, m.Theirs, m.Ours)}
	})
	return m.gone[side]
}

// goneUses computes the result of goneFrom. A directory with several versions of a module is listed under each pair of versions.
func goneUses(base, side, other *State) map[goneUse][]string {
	gone := map[goneUse][]string{}
	pins := slices.Concat(base.branchPins(), other.branchPins())
	atBase, onOther := base.versionsWithCommits(pins), other.versionsWithCommits(pins)
	for _, dir := range keysOfBoth(atBase, onOther) {
		isGone := !base.lacks(dir) && !other.lacks(dir) && side.lacks(dir)
		if !isGone {
			continue
		}
		for _, source := range keysOfBoth(atBase[dir], onOther[dir]) {
			for _, baseVersion := range orBlank(atBase[dir][source]) {
				for _, otherVersion := range orBlank(onOther[dir][source]) {
					use := goneUse{source, baseVersion, otherVersion}
					gone[use] = append(gone[use], dir)
				}
			}
		}
	}
	return gone
}

// branchPins returns the directories that have their own commit of a branch, each with that branch.
func (s *State) branchPins() (pins []place) {
	for _, item := range s.MirrorJSON.Select(mirrorjson.Item.IsBranchPin) {
		for _, reason := range item.WantedBy {
			pins = append(pins, place{holder: s.Moves.Present(reason.Place), source: parseItem(item, s.Tool).Source})
		}
	}
	return pins
}

// versionsWithCommits returns versionsByDirectory, and adds this State's commit for each directory and branch in pins.
//
// If prod calls a branch through a local module, mirror_json names prod with that branch only while prod has a pin. So the caller passes
// the pins of both States that it compares, and the State without the pin reports its shared commit for prod.
func (s *State) versionsWithCommits(pins []place) map[string]versionSets {
	dirs := s.versionsByDirectory()
	for _, at := range pins {
		if dirs[at.holder] == nil {
			dirs[at.holder] = versionSets{}
		}
		dirs[at.holder].add(at.source, s.commitOf(at.holder, at.source))
	}
	return dirs
}

// keysOfBoth returns the sorted keys that are in either map.
func keysOfBoth[V any](a, b map[string]V) []string {
	keys := slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b))
	slices.Sort(keys)
	return slices.Compact(keys)
}

// orBlank replaces an empty list with one blank version, so that a loop over the list runs once.
func orBlank(versions []string) []string {
	if len(versions) == 0 {
		return []string{""}
	}
	return versions
}
