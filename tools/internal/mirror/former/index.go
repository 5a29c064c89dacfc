// Package former converts a providers.json of generation 18 or earlier into the records of locked.tfversions. No other package knows what
// that format means, which tests/layout checks.
//
// Such a file has each constraint once, with the files that have it, and a fact selects one version for the constraint. Only a directory
// that needs another version has a pin. Suppose that the facts select the versions on the right:
//
//	{"entry": "acme/widget:~> 1.0", "wanted_by": ["prod/main.tf: ~> 1.0", "qa/main.tf: ~> 1.0"]}     1.0.0
//	{"entry": "acme/widget:>= 1.0", "wanted_by": ["dev/main.tf: >= 1.0"]}                            1.2.0
//	{"entry": "acme/widget:1.1.0", "wanted_by": ["pin of qa"]}
//	{"entry": "acme/widget:0.9.0", "wanted_by": ["state of old: until --prune"]}
//
// qa has its pin, 1.1.0. prod has none, so it has the version of the entry that names its file, 1.0.0. That also holds after its
// constraint is edited to dev's. old no longer requires the provider, and has 0.9.0 for its state.
//
// The file may name only the local module that has a requirement, and not the callers of that module. So the conversion of a directory
// needs its requirements: a run passes them one at a time to [Index.Record], and locking passes all directories to [Conversion.Convert].
package former

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/wantedby"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Lock is a lock in the former format.
type Lock struct {
	Items []mirrorjson.Item
	Dir   string // of providers.json, relative to the workspace
	Tool  provider.Tool

	Entries []pin.Entry                // all entries of the mirror, with the versions that the facts select
	Commit  func(branch string) string // that the callers of a Git ref share, unless they have a pin
	Moves   pin.Moves                  // since the file was written; may be nil
}

// Index says which versions a Lock gives a directory.
type Index struct {
	Lock
	pins     map[place][]string  // by label, directory or unit's file, and for a module by the site of its call
	mentions map[place][]mention // by the directory of the file that has the requirement
	forState map[place]string
	sources  map[string][]pin.Requirement // by directory or label: all that the file names it for, without constraints
}

// place is where a source is used.
type place struct{ holder, source, site string }

// mention is an entry that names a file.
type mention struct {
	pin.Requirement
	address string // of a call, such as module.app.module.net
	inUnit  bool   // the requirement is in the source of a unit
	isExact bool   // the entry repeats the version of a .terraform.lock.hcl
}

// NewIndex indexes a lock.
func NewIndex(l Lock) *Index {
	x := &Index{
		Lock: l, pins: map[place][]string{}, mentions: map[place][]mention{}, forState: map[place]string{},
		sources: map[string][]pin.Requirement{},
	}
	x.Entries = slices.Clip(x.Entries)
	for _, item := range l.Items {
		r := x.requirementOf(item)
		if r.Exact() != "" {
			x.Entries = append(x.Entries, pin.Entry{Requirement: r, Version: r.Exact()})
		}
		for _, text := range wantedby.Strings(item.WantedBy) {
			x.add(r, text)
		}
	}
	return x
}

// requirementOf returns that of an item. For a module outside registries, the constraint is the commit of a pin.
func (x *Index) requirementOf(item mirrorjson.Item) pin.Requirement {
	if item.Module == "" {
		return pin.ParseProvider(item.Entry, x.Tool)
	}
	source, _ := module.ParseSource(item.Module, x.Tool) // the extension reports an invalid one
	return pin.Requirement{Kind: pin.Module, Source: module.WithoutCommit(source.Package), Constraint: strings.TrimSpace(item.Version)}
}

func (x *Index) add(r pin.Requirement, text string) {
	pinned, isPin := strings.CutPrefix(text, "pin of ")
	kept, isKept := strings.CutPrefix(text, "state of ")
	var holder string
	switch {
	case r.Source == "":
		return
	case isPin:
		reason := wantedby.Parse(pinned)
		holder = x.Moves.Present(reason.Place)
		at := place{holder, r.Source, reason.Detail}
		x.pins[at] = append(x.pins[at], r.Constraint)
	case isKept:
		holder = x.Moves.Present(wantedby.Parse(kept).Place)
		x.forState[place{holder: holder, source: r.Source}] = r.Constraint
	default:
		reason := wantedby.Parse(text)
		holder = x.Moves.Present(reason.Directory(x.Dir))
		m := mention{Requirement: r, inUnit: filekind.IsUnitFile(reason.Place)}
		if r.Kind == pin.Provider {
			m.isExact = r.Exact() != "" && pin.Requirement{Constraint: reason.Detail}.Exact() == ""
		} else if m.address = reason.Detail; m.inUnit && strings.Contains(m.address, ": ") {
			_, m.address, _ = strings.Cut(m.address, ": ") // the file before it has another path in Terragrunt's copy
		}
		at := place{holder: holder, source: r.Source}
		x.mentions[at] = slices.Compact(append(x.mentions[at], m))
	}
	dir, source := pin.LockDirOf(holder), pin.Requirement{Kind: r.Kind, Source: r.Source}
	x.sources[dir] = xslices.AppendNew(x.sources[dir], source)
}

// Need is one requirement of a directory.
type Need struct {
	pin.Requirement // for a module outside registries, the source is its package with the ref

	Site, Address string // of a call, as in config.Call
	// Homes are the directories whose files have the requirement, relative to the workspace. For a call inside a remote module, that is
	// the directory of the block which leads to it.
	Homes []string

	WithUnit bool   // the records of the directory's Terragrunt unit count too
	Root     string // the label of a root target, whose own pins count in the place of the directory's
}

// holders returns the names that the pins of a directory may have.
func (n Need) holders(dir string) (holders []string) {
	if n.Root != "" {
		return []string{n.Root}
	}
	holders = append(holders, dir)
	for _, file := range filekind.UnitFiles {
		if n.WithUnit {
			holders = append(holders, path.Join(dir, file))
		}
	}
	return holders
}

// pick returns the first allowed version. If there is none, the constraint has been edited since, and it returns the first of all.
func (n Need) pick(versions []string) string {
	if i := slices.IndexFunc(versions, n.Allows); i >= 0 {
		return versions[i]
	}
	return cmp.Or(versions...)
}

// version returns that which a directory has for a need. isKnown is false if the need is newer than the lock.
func (x *Index) version(dir string, n Need) (version string, isKnown bool) {
	if !fact.IsRegistryModule(n.Source) {
		return x.commit(dir, n)
	}
	find := x.provider
	if n.Kind == pin.Module {
		find = x.module
	}
	if version = find(dir, n); version == "" { // the file omits the default host, which a switch of tools changes
		if n.Source = fact.Counterpart(n.Source, x.Tool.Other()); n.Source != "" {
			version = find(dir, n)
		}
	}
	return version, version != ""
}

func (x *Index) provider(dir string, n Need) string {
	var versions []string
	for _, holder := range n.holders(dir) {
		versions = append(versions, x.pins[place{holder: holder, source: n.Source}]...)
	}
	at := place{holder: dir, source: n.Source}
	if len(versions) == 0 { // there is a pin only where the entries would give another version, or do not name the directory
		versions = x.selections(x.mentions[at], n.Requirement)
	}
	if version := n.pick(append(versions, x.forState[at])); version != "" {
		return version
	}
	var ofModules []mention
	for _, home := range n.Homes {
		ofModules = append(ofModules, x.mentions[place{holder: home, source: n.Source}]...)
	}
	return n.pick(x.selections(ofModules, n.Requirement))
}

// selections returns the versions of the entries that name a directory, its own first. That is the required one. After an edit, or with
// files that Terragrunt generates, none may be the required one. Then it is the shortest, because the entries of its callers have more
// conditions. An entry that repeats a .terraform.lock.hcl comes last.
func (x *Index) selections(named []mention, required pin.Requirement) (versions []string) {
	if slices.ContainsFunc(named, func(m mention) bool { return m.Requirement == required }) {
		return []string{x.ofConstraint(required)}
	}
	var exact []string
	for _, m := range slices.SortedStableFunc(slices.Values(named), func(a, b mention) int { return len(a.Constraint) - len(b.Constraint) }) {
		if m.isExact {
			exact = append(exact, m.Constraint)
		} else {
			versions = append(versions, x.ofConstraint(m.Requirement))
		}
	}
	if len(exact) > 0 {
		versions = append(versions, cmp.Or(required.Newest(exact), exact[0]))
	}
	return versions
}

func (x *Index) ofConstraint(r pin.Requirement) string {
	version, _ := pin.Choose(r, pin.Candidates{Entries: x.Entries})
	return version
}

func (x *Index) module(dir string, n Need) string {
	if pins := x.modulePins(dir, n); len(pins) > 0 {
		return cmp.Or(n.Newest(pins), pins[0])
	}
	var all, named []mention
	for _, home := range append(slices.Clip(n.Homes), dir) {
		for _, m := range x.mentions[place{holder: home, source: n.Source}] {
			if isOwn := m.inUnit && n.WithUnit && home == dir || !m.inUnit && slices.Contains(n.Homes, home); isOwn {
				all = append(all, m)
			}
		}
	}
	for _, m := range all {
		if m.address == n.Address {
			named = append(named, m)
		}
	}
	goesByConstraint := n.Site == config.UnitSite(n.Constraint)
	switch {
	case slices.ContainsFunc(named, func(m mention) bool { return m.Requirement == n.Requirement }):
		return x.ofConstraint(n.Requirement)
	case len(named) > 0: // the constraint has been edited
		return x.ofSiblings(dir, n, named)
	case goesByConstraint && !n.WithUnit: // a run knows another address of a nested call than the file has
		return x.ofConstraint(n.Requirement)
	}
	// The file need not name every call. One that was added or renamed has the version of its siblings.
	hasOtherBlock := func(m mention) bool { return lastStep(m.address) != path.Base(n.Site) }
	if same := slices.DeleteFunc(slices.Clone(all), hasOtherBlock); len(same) > 0 {
		all = same // only the call of its local module is new
	}
	if version := x.ofSiblings(dir, n, all); version != "" || !goesByConstraint {
		return version
	}
	return x.ofConstraint(n.Requirement)
}

// modulePins returns the versions that pins give a call, allowed or not. A call in the source of a unit is pinned under its constraint.
func (x *Index) modulePins(dir string, n Need) []string {
	for _, holder := range n.holders(dir) {
		site := n.Site
		if filekind.IsUnitFile(holder) {
			site = config.UnitSite(n.Constraint)
		} else if len(x.Moves) > 0 && strings.Contains(site, "/") { // it has the path to a local module, which changes if either moves
			site = path.Join(fsutil.Relative(x.Moves.Former(dir), x.Moves.Former(path.Join(dir, path.Dir(site)))), path.Base(site))
		}
		if pins := x.pins[place{holder, n.Source, site}]; len(pins) > 0 {
			return pins
		}
	}
	return nil
}

// ofSiblings returns the version of a recorded call with the same constraint, preferably one without a pin, or else the newest allowed one.
func (x *Index) ofSiblings(dir string, n Need, siblings []mention) string {
	var all, alike []string
	for _, m := range siblings {
		other := n
		other.Requirement, other.Site = m.Requirement, path.Join(path.Dir(n.Site), lastStep(m.address))
		if n.Site == config.UnitSite(n.Constraint) {
			other.Site = config.UnitSite(m.Constraint)
		}
		version := cmp.Or(m.Newest(x.modulePins(dir, other)), x.ofConstraint(m.Requirement))
		if all = append(all, version); m.Requirement == n.Requirement {
			alike = append(alike, version)
		}
	}
	if version := x.ofConstraint(n.Requirement); slices.Contains(alike, version) {
		return version
	}
	return cmp.Or(n.Newest(alike), n.Newest(all), cmp.Or(all...))
}

// lastStep returns module.net for module.app.module.net.
func lastStep(address string) string { return address[strings.LastIndex(address, ".module.")+1:] }

// commit returns the commit that a directory has of a module outside registries. It is "" for a source that cannot move.
func (x *Index) commit(dir string, n Need) (commit string, isKnown bool) {
	if pins := x.pins[place{holder: dir, source: n.Source}]; len(pins) > 0 {
		return pins[len(pins)-1], true
	}
	if pin.MayMove(n.Source, x.Tool) {
		commit = x.Commit(n.Source)
	}
	isNested := n.Site == config.UnitSite("") && !n.WithUnit
	return commit, isNested || slices.ContainsFunc(append(slices.Clip(n.Homes), dir), func(home string) bool {
		return len(x.mentions[place{holder: home, source: n.Source}]) > 0
	})
}
