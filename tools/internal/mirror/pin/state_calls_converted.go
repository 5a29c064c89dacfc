package pin

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// This file finds the version of a call whose directory has been converted to a Terragrunt unit, or from a unit to a plain directory.
//
// The rule: mirror_json records the same call in two ways. In a plain directory, the site of a call is the path to its block. In a unit,
// the site is the call's constraint. So after a conversion, the call is looked up as it would have been recorded before.
//
// The guarantee: a conversion changes no version of a call that keeps its address and its constraint.
//
// For example, dev and prod call acme/net/aws ~> 1.0. The entry selects 1.0.0, and "pin of dev: module.net" gives dev 1.1.0. dev then moves
// its files to a local module, and becomes a unit with that source. It keeps 1.1.0, and the next lock writes
// "pin of dev/terragrunt.hcl: ~> 1.0". If prod is converted too, it keeps the entry's 1.0.0.

// beforeConversion returns the version that a call had before its directory was converted: that of its former pin, or else of its entry.
// It returns none unless an entry with the call's constraint names the call in its former form.
func (s *State) beforeConversion(t *Target, use Use) []string {
	if t.IsRoot {
		return nil
	}
	var former formerCall
	if t.IsUnit() {
		former = s.callInPlainDirectory(t, use)
	} else {
		former = s.callInUnit(t, use)
	}
	if isNamedInPresentUnit := t.Unit != nil && !s.isNewCall(t, use); isNamedInPresentUnit {
		return nil
	}
	if !slices.Contains(former.entries, use.Requirement) {
		return nil
	}
	if !use.Call.IsNested { // the site of a nested call is its constraint in both forms
		use.Call.Site = former.site
	}
	holders := cmp.Or(t.peer, t).holders() // if a new unit keeps some *.tf files of the directory, its peer has the directory's pins
	return only(cmp.Or(highest(s.firstPin(holders, use)), s.ofConstraint(use.Requirement)))
}

// formerCall is a call as mirror_json would have recorded it before a conversion.
type formerCall struct {
	site    string        // of its pin
	entries []Requirement // that name the call in that form
}

// callInPlainDirectory returns how a unit's call was recorded while the unit was a plain directory.
func (s *State) callInPlainDirectory(t *Target, use Use) formerCall {
	dir, address := t.LockDir(), use.Call.Address
	if isInLocalModule := lastStep(address) != address; isInLocalModule {
		dir = path.Join(s.MirrorDir, path.Dir(use.Call.File))
	}
	return formerCall{
		site:    path.Join(fsutil.Relative(t.LockDir(), dir), lastStep(address)),
		entries: s.mentions[place{dir, use.Source, address}],
	}
}

// callInUnit returns how a directory's call was recorded while the directory was a unit.
func (s *State) callInUnit(t *Target, use Use) formerCall {
	dir, address := t.LockDir(), use.Call.Address
	entries := s.unitCalls[place{dir, use.Source, address}]
	// The directory may now call the unit's former source as a local module. Its module.app.module.net was then module.net in the unit.
	if _, inner, isInLocalModule := strings.Cut(address, ".module."); isInLocalModule && len(entries) == 0 && t.peer == nil {
		entries = s.unitCalls[place{dir, use.Source, "module." + inner}]
	}
	return formerCall{site: config.UnitSite(use.Constraint), entries: entries}
}
