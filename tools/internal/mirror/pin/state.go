package pin

import (
	"maps"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/wantedby"
)

// Files are what records versions in the working tree or in a commit.
type Files struct {
	Tool       provider.Tool
	Facts      fact.Facts
	MirrorJSON mirrorjson.File
	MirrorDir  string                       // that the paths in MirrorJSON are relative to
	Lists      map[string]Lists             // by label
	Locks      map[string]map[string]string // versions in lock files, by directory and source
	Moves      Moves                        // since MirrorJSON was written; Lists and Locks have the present paths
	IsCorrupt  bool                         // the lockfile or mirror_json cannot be parsed
}

// State answers which versions the targets have in some Files.
type State struct {
	Files
	entries  []Entry
	locked   versionSets
	records  map[place]string        // the pins in mirror_json
	sites    map[place][]string      // of the records of a holder and source, in the order of the file
	mentions map[place][]Requirement // entries, by the directory of the file that wants them, and for a module by its call

	isComplete bool // each entry of mirror_json has a version, unlike after a merge that was not followed by sync
}

// place is where a source is used.
type place struct{ holder, source, site string }

// NewState indexes files. The entries of the manifest, if that is known, hide leftover selections of their sources.
func NewState(f Files, manifest []Entry) *State {
	s := &State{
		Files: f, entries: slices.Clone(manifest),
		locked: versionSets{}, records: map[place]string{}, sites: map[place][]string{}, mentions: map[place][]Requirement{},
	}
	for _, e := range manifest {
		s.locked.add(e.Source, e.Version)
	}
	for _, key := range slices.Sorted(maps.Keys(f.Facts)) {
		if r, ok := parseKey(key); ok && !slices.ContainsFunc(manifest, func(e Entry) bool { return e.Source == r.Source }) {
			s.entries = append(s.entries, Entry{Requirement: r, Version: r.Selected(f.Facts)})
		}
		if about := fact.ParseKey(key); locksVersion(about) {
			s.locked.add(about.Source, about.Version)
		}
	}
	s.isComplete = !f.IsCorrupt
	for _, item := range f.MirrorJSON.Items {
		r := parseItem(item, s.Tool)
		s.addItem(item, r)
		needsFact := r.Source != "" && len(f.Facts) > 0 // some Bazel versions record none
		if needsFact && r.Selected(f.Facts) == "" {
			s.isComplete = false
		}
	}
	return s
}

// locksVersion reports whether a fact says that the version in its key is locked.
func locksVersion(key fact.Key) bool {
	if key.Subject == fact.OfProvider {
		return key.Topic == fact.VerifiedTopic
	}
	return key.Topic == fact.PackageTopic && key.Version != ""
}

func (s *State) addItem(item mirrorjson.Item, r Requirement) {
	isExact := r.exact() != ""
	if isExact {
		s.entries = append(s.entries, Entry{r, r.exact(), true})
	}
	for _, who := range item.WantedBy {
		if who.Kind == wantedby.Pin {
			s.addRecord(place{s.Moves.holder(who.Place), r.Source, who.Detail}, r.Constraint)
			continue
		}
		if isExact && (Requirement{Constraint: who.Detail}).exact() == "" {
			continue // the version came from a lock file, which speaks for itself
		}
		at := s.placeOf(r, who)
		at.holder = s.Moves.holder(at.holder)
		s.mentions[at] = append(s.mentions[at], r)
	}
}

// placeOf returns where a wanted_by is: in a directory, and for a module at a file name and call.
func (f Files) placeOf(r Requirement, who wantedby.Reason) place {
	at := place{holder: f.directoryOf(who), source: r.Source}
	if r.Kind == Module {
		at.site = path.Join(path.Base(who.Place), who.Detail)
	}
	return at
}

// addRecord notes a pin. That of a root which is gone passes to its package, where the root may have another name now.
func (s *State) addRecord(at place, version string) {
	holders := []string{at.holder}
	if _, exists := s.Lists[at.holder]; !exists && strings.HasPrefix(at.holder, "//") {
		holders = append(holders, packageOf(at.holder))
	}
	for _, holder := range holders {
		s.records[place{holder, at.source, at.site}] = version
		calls := place{holder: holder, source: at.source}
		s.sites[calls] = append(s.sites[calls], at.site)
	}
}

// packageOf returns a label up to and with its colon.
func packageOf(label string) string { return label[:strings.LastIndex(label, ":")+1] }

// directoryOf returns the directory of the file that a wanted_by names.
func (f Files) directoryOf(who wantedby.Reason) string {
	return path.Join(f.MirrorDir, path.Dir(who.Place))
}

// lockFile returns the version in the target's .terraform.lock.hcl.
func (s *State) lockFile(t *Target, use Use) []string { return only(s.Locks[t.Dir][use.Source]) }

// pinned returns the version that a target has, apart from its lock file. There are several if its list is ambiguous, as
// after a conflict.
func (s *State) pinned(t *Target, use Use) []string {
	lists, hasRule := s.Lists[t.Label]
	listed, isOpen := lists.Versions(use.Requirement, s.Tool)
	if len(listed) > 1 && use.Kind == Module {
		return s.ofCall(t, use, listed)
	}
	if len(listed) > 0 || !isOpen {
		return listed
	}
	if recorded := s.recorded(t, use); len(recorded) > 0 {
		return recorded
	}
	switch {
	case !t.IsRoot:
		return s.implied(t, use, hasRule || t.Label == "")
	case hasRule:
		return s.pinned(t.Module, use)
	}
	return nil
}

// ofCall returns which of the listed versions of a module is that of one call, or several if nothing tells. A call that
// mirror_json does not know has been renamed or moved, if there is a version that no other call has.
func (s *State) ofCall(t *Target, use Use, listed []string) []string {
	if known := s.knownOfCall(t, use, listed); len(known) > 0 {
		return known
	}
	unclaimed := slices.Clone(listed)
	for _, call := range t.Config.Calls {
		if r := ParseModule(call.Source, call.Version, s.Tool); r.Source == use.Source && call.Site != use.Call.Site {
			claimed := s.knownOfCall(t, Use{Requirement: r, Call: call}, listed)
			unclaimed = slices.DeleteFunc(unclaimed, func(version string) bool { return slices.Contains(claimed, version) })
		}
	}
	if use.Newest(unclaimed) == "" {
		unclaimed = listed
	}
	if implied := common(s.implied(t, use, true), unclaimed); len(implied) > 0 {
		return implied
	}
	return unclaimed
}

// knownOfCall returns the listed version that a pin or an entry gives a call by name.
func (s *State) knownOfCall(t *Target, use Use, listed []string) []string {
	known := common(slices.Concat(s.recorded(t, use), s.implied(t, use, false)), listed)
	return known[:min(1, len(known))]
}

// recorded returns the pin of a use in mirror_json, also if its root or its call has been renamed.
func (s *State) recorded(t *Target, use Use) []string {
	holders := []string{t.holder()}
	if t.IsRoot {
		holders = append(holders, packageOf(t.Label))
	}
	for _, holder := range holders {
		if version := s.records[place{holder, use.Source, use.Call.Site}]; version != "" {
			return only(version)
		}
	}
	isMoved := slices.Contains(slices.Collect(maps.Values(s.Moves)), t.Dir) // a site has the path of its local module
	mayBeRenamed := use.Kind == Module && (len(s.named(t, use)) == 0 || isMoved)
	if !mayBeRenamed {
		return nil
	}
	var versions []string
	for _, site := range s.sites[place{holder: t.holder(), source: use.Source}] {
		if !slices.ContainsFunc(t.Config.Calls, func(call config.RemoteCall) bool { return call.Site == site }) {
			versions = append(versions, s.records[place{t.holder(), use.Source, site}])
		}
	}
	return versions
}

// named returns the entries that a target's own files want, or that a call of a module does.
func (s *State) named(t *Target, use Use) []Requirement {
	if use.Kind == Module {
		return s.mentions[s.placeOf(use.Requirement, use.Call.Caller)]
	}
	return s.mentions[place{holder: t.Dir, source: use.Source}]
}

// implied returns the version that the mirror's entries give a target. Its constraint may have been edited since, so the
// entry that names it counts, or else one that names a module which it calls. Without the first, only a target that
// existed had a version.
func (s *State) implied(t *Target, use Use, existed bool) []string {
	named := s.named(t, use)
	if len(named) == 0 && !existed {
		return nil
	}
	if len(named) == 0 {
		for _, want := range t.wants(use, s.Tool) {
			named = append(named, s.mentions[s.placeOf(use.Requirement, want.Reason())]...)
		}
	}
	r := use.Requirement
	if len(named) > 0 && !slices.Contains(named, r) { // the entries of its callers have more conditions
		r = slices.MinFunc(named, func(a, b Requirement) int { return len(a.Constraint) - len(b.Constraint) })
	}
	version, _ := Choose(r, Candidates{Entries: s.entries})
	return only(version)
}

// selected returns the version of a hand-written entry. If its constraint was another one here, that is the only version
// of the source that no current entry accounts for.
func (s *State) selected(r Requirement, current []Entry) []string {
	if version := r.Selected(s.Facts); slices.Contains(s.locked[r.Source], version) {
		return only(version)
	}
	former := slices.DeleteFunc(slices.Clone(s.locked[r.Source]), func(version string) bool {
		return slices.ContainsFunc(current, func(e Entry) bool { return e.Source == r.Source && e.Selected(s.Facts) == version })
	})
	if len(former) != 1 {
		return nil
	}
	return former
}
