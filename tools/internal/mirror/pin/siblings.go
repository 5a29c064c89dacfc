package pin

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
)

// mirror_json need not name every call of a module. One that was added or renamed since the file was written has the version of its
// siblings, which are the recorded calls of that module in the same directory or unit.

// namedCall is a call that an entry names.
type namedCall struct {
	entry  Requirement
	block  string // the last step of its address, such as module.net
	inUnit bool
}

// lastStep returns module.net for module.app.module.net.
func lastStep(address string) string { return address[strings.LastIndex(address, ".module.")+1:] }

// goesByConstraint reports whether the site of a call is its constraint, as in a remote module or the source of a unit.
func goesByConstraint(site string, r Requirement) bool { return site == config.UnitSite(r.Constraint) }

// siblings returns the entries of a call's siblings, each with the version that the asker has. dir has the call's file.
func (x *Index) siblings(a Asker, root, dir, site string, r Requirement) (all []Entry) {
	calls := except(x.calls[place{holder: dir, source: r.Source}], func(c namedCall) bool { return c.inUnit })
	if same := filter(calls, func(c namedCall) bool { return c.block == path.Base(site) }); len(same) > 0 {
		calls = same // only the call of its local module is new
	}
	if a.WithUnit {
		calls = append(calls, filter(x.calls[place{holder: a.Dir, source: r.Source}], func(c namedCall) bool { return c.inUnit })...)
	}
	for _, c := range calls {
		sibling := config.Call{Site: path.Join(path.Dir(site), c.block)}
		if goesByConstraint(site, r) {
			sibling.Site = config.UnitSite(c.entry.Constraint)
		}
		version := cmp.Or(highest(x.ModulePins(a, root, sibling, c.entry)), x.ofConstraint(c.entry))
		if version != "" {
			all = append(all, Entry{Requirement: c.entry, Version: version})
		}
	}
	return all
}

// ofSiblings returns the version of a sibling with the same constraint, preferably one without a pin, or else the newest allowed one.
func (x *Index) ofSiblings(siblings []Entry, r Requirement) string {
	alike := versionsOf(filter(siblings, func(e Entry) bool { return e.Requirement == r }))[r.Source]
	if version := x.ofConstraint(r); slices.Contains(alike, version) {
		return version
	}
	return cmp.Or(r.Newest(alike), r.Newest(versionsOf(siblings)[r.Source]))
}

// siblingsOf is siblings for the use of a target.
func (x *Index) siblingsOf(t *Target, use Use) []Entry {
	var root string
	if t.IsRoot {
		root = t.Label
	}
	return x.siblings(Asker{Dir: t.LockDir(), WithUnit: t.IsUnit()}, root, use.Call.Caller.Directory(x.dir), use.Call.Site, use.Requirement)
}

// ofUnnamedCall returns the version of a call that no entry names. If it allows that of no sibling, it may have had a constraint
// that no call has any more.
func (s *State) ofUnnamedCall(t *Target, use Use) string {
	siblings := s.siblingsOf(t, use)
	replaced := except(siblings, func(e Entry) bool {
		isAlike := func(c config.RemoteCall) bool { return ParseModule(c.Source, c.Version, s.Tool) == e.Requirement }
		return slices.ContainsFunc(t.Config.Calls, isAlike)
	})
	return cmp.Or(s.ofSiblings(siblings, use.Requirement), highest(versionsOf(replaced)[use.Source]), s.ofConstraint(use.Requirement))
}

// namesSuffice reports whether the names in the stored mirror_json give each call its version, once some entries are selected.
func (b mirrorBuilder) namesSuffice(entries []Entry) bool {
	x := *b.now.Index
	x.entries = entries
	for _, t := range except(b.targets, (*Target).follows) {
		for _, use := range b.versions[t] {
			if use.Kind == Module && t.Directory().Gathered && !x.keepsVersion(t, use, b.versions[t]) {
				return false
			}
		}
	}
	return true
}

// keepsVersion reports whether the records give a call its version, also after its constraint is loosened or another call is deleted.
func (x *Index) keepsVersion(t *Target, use Use, all Uses) bool {
	if named := x.mentions[x.placeOf(use.Requirement, use.Call.Caller)]; len(named) > 0 {
		return slices.Contains(named, use.Requirement)
	}
	if use.Call.IsNested && use.exact() != "" { // no edit loosens it
		return true
	}
	if pinned := x.sites[place{holder: t.holder(), source: use.Source}]; len(pinned) > 0 {
		return slices.Contains(pinned, use.Call.Site) // otherwise it could pass for a pinned call that was renamed
	}
	couldTake := func(other Use) bool { return other.Version != use.Version && use.Allows(other.Version) }
	if t.Listed && slices.ContainsFunc(all.of(use.Source), couldTake) { // likewise for a version in its list
		return false
	}
	siblings := x.siblingsOf(t, use)
	wouldWin := func(e Entry) bool {
		return e.Version != use.Version && (e.Allows(use.Version) || compareVersions(e.Version, use.Version) > 0)
	}
	return x.ofSiblings(siblings, use.Requirement) == use.Version && !slices.ContainsFunc(siblings, wouldWin)
}
