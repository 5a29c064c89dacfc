package pin

import (
	"cmp"

	"rules_tf_mirror/tools/internal/format/fact"
)

// Apart from a tracked .terraform.lock.hcl, which the chooser reads first, a target has the version in the first of these records:
//
//  1. The list of its rule (ofList).
//  2. Its pin in mirror_json (recorded).
//  3. An entry that repeats its lock file, or keeps a provider for its state, if no other entry names it (ofExactEntry).
//  4. The entry whose wanted_by names its file, or else the entry for its constraint (ofEntries).
//
// After a switch between Terraform and OpenTofu, these records may be under the other tool's registry (beforeSwitch).
//
// Entries are found by the file that they name before they are found by their constraint. So editing a constraint does not give a directory
// the version of another directory that has the new constraint.
//
// For example, dev was locked with ">= 1.0" at 1.2.0, and prod with "~> 1.0" at 1.0.0. Neither has a rule or a pin. Now prod says ">= 1.0"
// too. The entry for "~> 1.0" still names prod/main.tf, so prod has 1.0.0. No entry names a new directory qa, so with ">= 1.0" it has
// 1.2.0.

// pinned returns the version that a target has for a use, apart from its lock file. The use's constraint need not allow that version.
//
// The result is empty if the files give the target no version. It has several versions if the records are ambiguous, as when a conflict was
// resolved by keeping both elements of a list.
func (s *State) pinned(t *Target, use Use) []string {
	if versions := s.beforeSwitch(t, use); len(versions) > 0 {
		return versions
	}
	if versions, isDecided := s.ofList(t, use); isDecided {
		return versions
	}
	if recorded := s.recorded(t, use); len(recorded) > 0 {
		return recorded
	}
	if exact := s.ofExactEntry(t, use); len(exact) > 0 {
		return exact
	}
	return s.ofEntries(t, use)
}

// pinnedAsSide is pinned for a commit of a merge, which may not have the target in its present form.
//
// A commit that lacks a directory without a rule counts with the version of the entry for the directory's constraint. If the commit has no
// such entry, and does not name the directory either, all its versions are meant for other directories, and the result is empty.
func (s *State) pinnedAsSide(t *Target, use Use) []string {
	if s.leavesPinToPeer(t, use) { // only the other side has converted the directory to a unit, so this side has the directory's pin
		t = t.peer
	}
	isMissing := !t.HasRule() && s.lacks(t.Dir)
	if isMissing && !s.names(t, use) && len(s.items[use.Requirement]) == 0 {
		return nil
	}
	return s.pinned(t, use)
}

// ofList returns the versions that the list of a target's rule gives a use. isDecided says that no other record counts.
//
// A list that has a version of the source decides. So does a literal list that omits the source, and the target then has no version. Other
// records count only if the rule has no literal list, or lists the source without a version.
func (s *State) ofList(t *Target, use Use) (versions []string, isDecided bool) {
	listed, isOpen := s.Lists[t.Label].Versions(use.Requirement, s.Tool)
	switch {
	case len(listed) == 0:
		return nil, !isOpen
	case len(listed) > 1 && use.Kind == Module: // the list does not say which call has which version
		return s.listedVersionOfCall(t, use, listed), true
	}
	return listed, true
}

// lacksVersion reports whether a target's rule has a literal list without a version of a provider.
//
// A sync that could not lock the provider leaves such a list. The extension then selects the newest release for the entry of a library.
// That release is not the library's pin, and must not keep the library from following its callers.
func (s *State) lacksVersion(t *Target, use Use) bool {
	hasList := t.Listed && s.Lists[t.Label].Present
	return use.Kind == Provider && hasList && len(s.listed(t, use)) == 0
}

// recorded returns the pin of a use in mirror_json. It also finds the pin after the root or the call has been renamed.
func (s *State) recorded(t *Target, use Use) []string {
	holders := t.holders()
	if t.IsRoot && s.knowsRule(t) {
		// The root may have been renamed, and its pins are then under its package (see passToPackage). Its list still has the versions, so
		// a pin only tells which call has which version.
		holders = append(holders, packageOf(t.Label))
	}
	if recorded := s.firstPin(holders, use); len(recorded) > 0 {
		return recorded
	}
	if use.Kind == Module {
		return s.ofRenamedCall(t, use)
	}
	return nil
}

// firstPin returns the pin of a use from the first holder that has such a pin.
//
// One site can have several pins, because each instance of a local module may compute another constraint for the same call. The use gets
// the newest pin that its constraint allows, or else the last pin in the file.
func (s *State) firstPin(holders []string, use Use) []string {
	for _, holder := range holders {
		if at := (place{holder, use.Source, use.Call.Site}); s.pinAt(at) != "" {
			return only(cmp.Or(use.Newest(s.pins[at]), s.pinAt(at)))
		}
	}
	return nil
}

// ofExactEntry returns the version of a provider for which mirror_json has no constraint of the directory, but only an exact version.
// That happens in two cases:
//
//   - prod has committed a .terraform.lock.hcl with 1.0.0, so its entry is "acme/widget:1.0.0". When prod stops committing the file, that
//     entry is the only record of the version.
//   - prod has stopped requiring the provider, which stays for its state until --prune. Now prod requires the provider again.
//
// Neither case applies to a target that has a rule, unless a pattern matches the target too.
func (s *State) ofExactEntry(t *Target, use Use) []string {
	if t.HasRule() && !t.IsMatched {
		return nil
	}
	at := place{holder: t.LockDir(), source: use.Source}
	if hasConstraintEntry := len(s.mentions[at]) > 0; hasConstraintEntry {
		return nil
	}
	return only(cmp.Or(highest(s.exact[at]), s.untilPrune[at]))
}

// ofEntries returns the version of a target that has neither a listed version nor a pin.
func (s *State) ofEntries(t *Target, use Use) []string {
	switch {
	case !t.HasRule(): // nothing tells whether a directory without a rule is new, so it counts as an existing one
		return s.implied(t, use, true)
	case !t.IsRoot: // a module existed if the files have its rule
		return s.implied(t, use, s.knowsRule(t))
	case s.knowsRule(t): // a root whose rule lists nothing has the versions of its module
		return s.pinned(t.Module, use)
	}
	return nil // a new root has had no version
}

// implied returns the version that the entries give a use. The use's constraint may have been edited, so the first of these counts:
//
//  1. The entry that names the target's file, or the call.
//  2. For a provider, an entry that names a module which the target calls. For a call, the version of a sibling (see ofUnnamedCall).
//  3. The entry for the use's present constraint.
//
// Steps 2 and 3 find versions that other directories or calls have locked. A target can have run such a version only if it existed when the
// files were written. So if existed is false, a use that no entry names has no version.
func (s *State) implied(t *Target, use Use, existed bool) []string {
	if t.joined != nil && use.Kind == Provider && existed { // both parts of a unit have one version
		if version := s.ofJoinedUnit(t, use); version != "" {
			return only(version)
		}
	}
	if !existed && len(s.entriesNaming(t, use)) == 0 {
		return nil
	}
	if own := s.ownEntries(t, use); len(own) > 0 {
		return s.ofNamingEntries(t, use, own)
	}
	if use.Kind == Module {
		return only(s.ofUnnamedCall(t, use))
	}
	if ofModules := s.entriesOfRequiringFiles(t, use); len(ofModules) > 0 {
		return s.ofNamingEntries(t, use, ofModules)
	}
	return only(s.ofConstraint(use.Requirement))
}

// entriesOfRequiringFiles returns the entries that name the directory of any file from which a target gets a provider. If prod requires
// the provider only through modules/net, these are the entries that name modules/net.
func (s *State) entriesOfRequiringFiles(t *Target, use Use) (entries []Requirement) {
	for _, want := range t.wants(use, s.Tool) {
		entries = append(entries, s.mentions[s.placeOf(use.Requirement, want.Reason())]...)
	}
	return entries
}

// ofNamingEntries returns the version that a use has from the entries that name it. There is at least one entry, and inOrder says which of
// several counts.
//
// A call in a remote module or in the source of a unit is pinned under its constraint. After an edit of that constraint, only the entry
// still has the constraint under which the pin is recorded. Such a pin comes before the entry's own version.
func (s *State) ofNamingEntries(t *Target, use Use, entries []Requirement) []string {
	if goesByConstraint(use.Call.Site, use.Requirement) {
		for _, holder := range t.holders() {
			if pins := s.pinsBeforeEdit(holder, entries, use.Requirement); len(pins) > 0 {
				return pins
			}
		}
	}
	return only(s.ofConstraint(inOrder(entries, use.Requirement)[0]))
}

// beforeSwitch returns the version that a use had before a switch between Terraform and OpenTofu, if its source names the default registry
// of the former tool. The result is empty for any other use, and as soon as the files record the source with its host.
//
// Suppose that prod requires registry.terraform.io/acme/widget. mirror_json and the lists omit the tool's default host, so under Terraform
// they say acme/widget. After a switch to OpenTofu, that text means registry.opentofu.org/acme/widget, and prod's records are found under
// this counterpart of its source.
func (s *State) beforeSwitch(t *Target, use Use) []string {
	counterpart := use
	counterpart.Source = fact.Counterpart(use.Source, s.Tool.Other())
	if counterpart.Source == "" {
		return nil
	}
	hasRecord := func(use Use) bool { return len(s.entriesNaming(t, use)) > 0 || s.hasOwnVersion(t, use) }
	if hasRecord(use) || !hasRecord(counterpart) {
		return nil
	}
	if former := s.selectedBeforeSwitch(t, counterpart); former != "" {
		return only(former)
	}
	return s.pinned(t, counterpart)
}

// selectedBeforeSwitch returns the version that the last commit selects for a use's entry under the former tool. It returns "" if the
// target does not take its version from that entry, or if the last commit already has a selection for the present tool.
//
// The working tree may have lost that version: if the present tool's registry lacks it, the extension has selected another one.
func (s *State) selectedBeforeSwitch(t *Target, use Use) string {
	entries := s.ownEntries(t, use)
	if len(entries) == 0 || s.hasOwnVersion(t, use) || s.HeadFacts == nil {
		return ""
	}
	entry := inOrder(entries, use.Requirement)[0]
	if former := s.HeadFacts().SelectedForOtherTool(entry.Key(), s.Tool); former != "" && entry.Selected(s.HeadFacts()) == "" {
		return former
	}
	return ""
}

// hasOwnVersion reports whether a pin or the list of its rule gives a target a version for a use.
func (s *State) hasOwnVersion(t *Target, use Use) bool {
	return len(s.recorded(t, use))+len(s.listed(t, use)) > 0
}
