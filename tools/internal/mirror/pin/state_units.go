package pin

import (
	"cmp"
	"path"
)

// A Terragrunt unit with its own *.tf files is two targets, the unit's source and the module in its directory. Each is the other's peer.
// Terragrunt initializes both together, so a record of a provider for either part can give the other part its version. A unit that a stack
// file generates also has a template, whose version it takes until it has a record of its own.
//
// So a unit keeps its version when it gets a second part. Once a generated unit is locked, its template's records no longer count for it.
// Only a template's tracked .terraform.lock.hcl still does, because Terragrunt copies that file to the unit.
//
// For example, the units dev and prod share a source, and dev/terragrunt.hcl has a pin of widget 1.1.0 while prod has 1.0.0. If you add
// dev/main.tf, which requires widget too, the new module in dev has no pin. It takes 1.1.0 from its peer, and not the entry's 1.0.0.

// ofJoinedUnit returns the version of a provider from the entries that name a unit's directory, or "" if the use allows none of their
// versions. Index.Provider reads these entries in the same way for a run, so both parts of the unit have the version that the unit has run.
func (s *State) ofJoinedUnit(t *Target, use Use) string {
	entries := s.mentions[place{holder: t.LockDir(), source: use.Source}]
	return use.firstAllowed(s.versionsInOrder(entries, use.Requirement))
}

// namesUnit reports whether mirror_json has an entry or a pin of a provider for a unit, under the unit's file or under its directory.
func (s *State) namesUnit(t *Target, use Use) bool {
	entries := s.mentions[place{holder: t.LockDir(), source: use.Source}]
	exact := s.ofExactEntry(t, use)
	pins := s.firstPin([]string{t.Dir, t.LockDir()}, use)
	return len(entries)+len(exact)+len(pins) > 0
}

// leavesPinToPeer reports whether a part of an evaluated unit takes a provider's version from the other part. It does if it has no pin
// itself, and its constraint allows the pin of the other part.
func (s *State) leavesPinToPeer(t *Target, use Use) bool {
	if !t.isEvaluated() || t.peer == nil || use.Kind != Provider {
		return false
	}
	return len(s.recorded(t, use)) == 0 && use.Newest(s.recorded(t.peer, use)) != ""
}

// ofTemplate returns the version of a provider with which a generated unit starts: the pin of its template, or else the version of the
// entry that names the template's directory. It returns "" if the use does not allow that version, or once mirror_json names the unit.
func (s *State) ofTemplate(t *Target, use Use) string {
	if t.Unit.Template == "" || s.namesUnit(t, use) {
		return ""
	}
	dir := path.Dir(t.Unit.Template)
	pinned := highest(s.firstPin([]string{dir, t.Unit.Template}, use))
	return use.Newest(only(cmp.Or(pinned, s.versionIn(dir, use.Source))))
}
