package pin

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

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
	items    map[Requirement][]mirrorjson.Item
	reasons  map[entryReason]bool
	locked   versionSets             // verified, or selected by the manifest
	verified versionSets             // with facts
	records  map[place]string        // the pins in mirror_json
	sites    map[place][]string      // of the records of a holder and source, in the order of the file
	mentions map[place][]Requirement // entries, by the directory of the file that wants them, and for a module by its call
	exact    map[place][]string      // the versions of entries that repeat a lock file, by the directory that wants them
	kept     map[place]string        // for the state of a directory or unit

	isComplete bool // each entry of mirror_json has a version, unlike after a merge that was not followed by sync
}

// place is where a source is used.
type place struct{ holder, source, site string }

// entryReason is an element of an entry's wanted_by, without the name of its file.
type entryReason struct {
	Requirement
	wantedby.Reason
}

// NewState indexes files. The entries of the manifest, if that is known, hide leftover selections of their sources.
func NewState(f Files, manifest []Entry) *State {
	s := &State{
		Files: f, entries: slices.Clone(manifest), locked: versionsOf(manifest), items: map[Requirement][]mirrorjson.Item{},
		records: map[place]string{}, sites: map[place][]string{}, mentions: map[place][]Requirement{}, reasons: map[entryReason]bool{},
		exact: map[place][]string{}, kept: map[place]string{}, verified: versionSets{},
	}
	for _, key := range slices.Sorted(maps.Keys(f.Facts)) {
		if r, ok := parseKey(key); ok && len(entriesFor(r.Source, manifest)) == 0 {
			s.entries = append(s.entries, Entry{Requirement: r, Version: r.Selected(f.Facts)})
		}
		if about := fact.ParseKey(key); locksVersion(about) {
			s.locked.add(about.Source, about.Version)
			s.verified.add(about.Source, about.Version)
		}
	}
	s.isComplete = !f.IsCorrupt
	for _, item := range f.MirrorJSON.Items {
		r := parseItem(item, s.Tool)
		s.addItem(item, r)
		if f.lacksSelection(r) {
			s.isComplete = false
		}
	}
	return s
}

func (f Files) lacksSelection(r Requirement) bool {
	if len(f.Facts) == 0 { // some Bazel versions record none
		return false
	}
	return r.Source != "" && r.Selected(f.Facts) == ""
}

// locksVersion reports whether a fact says that the version in its key is locked.
func locksVersion(key fact.Key) bool {
	if key.Subject == fact.OfProvider {
		return key.Topic == fact.VerifiedTopic
	}
	return key.Topic == fact.PackageTopic && key.Version != ""
}

func (s *State) addItem(item mirrorjson.Item, r Requirement) {
	s.items[r] = append(s.items[r], item)
	isExact := r.exact() != ""
	if isExact {
		s.entries = append(s.entries, Entry{r, r.exact(), true})
	}
	for _, reason := range item.WantedBy {
		s.reasons[entryReason{r, reason.ByDirectory()}] = true
		isFromLockFile := isExact && Requirement{Constraint: reason.Detail}.exact() == "" // which speaks for itself
		switch {
		case reason.Kind == wantedby.Pin:
			s.addRecord(place{s.Moves.Present(reason.Place), r.Source, reason.Detail}, r.Constraint)
		case reason.IsKept():
			s.kept[place{holder: s.Moves.Present(reason.Place), source: r.Source}] = r.Constraint
		case reason.Kind == wantedby.Required:
			at := s.placeOf(r, reason)
			at.holder = s.Moves.Present(at.holder)
			if isFromLockFile {
				s.exact[at] = append(s.exact[at], r.exact())
			} else {
				s.mentions[at] = append(s.mentions[at], r)
			}
		}
	}
}

// placeOf returns where a reason is: in a directory, and for a module at a call.
func (f Files) placeOf(r Requirement, reason wantedby.Reason) place {
	at := place{holder: f.directoryOf(reason), source: r.Source}
	if r.Kind == Module {
		at.site = reason.ByDirectory().Detail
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

// directoryOf returns the directory of the file that a reason names.
func (f Files) directoryOf(reason wantedby.Reason) string {
	return path.Join(f.MirrorDir, path.Dir(reason.Place))
}

// lockFile returns the version in the target's .terraform.lock.hcl.
func (s *State) lockFile(t *Target, use Use) []string { return only(s.Locks[t.Dir][use.Source]) }

// listed returns the versions that the target's rule lists.
func (s *State) listed(t *Target, use Use) []string {
	versions, _ := s.Lists[t.Label].Versions(use.Requirement, s.Tool)
	return versions
}

// hasRule reports whether there are lists for a target, even if they are absent from its rule.
func (s *State) hasRule(t *Target) bool {
	_, hasRule := s.Lists[t.Label]
	return hasRule
}

// pinned returns the version that a target has, apart from its lock file: that of its list, or else of a pin in mirror_json, or else of
// an entry. There are several if its list is ambiguous, as after a conflict.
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

// ofExactEntry returns the version of a directory under a pattern that has stopped committing its lock file, or requires a kept provider
// again.
func (s *State) ofExactEntry(t *Target, use Use) []string {
	at := place{holder: t.LockDir(), source: use.Source}
	if !t.IsMatched || len(s.mentions[at]) > 0 {
		return nil
	}
	return only(cmp.Or(highest(s.exact[at]), s.kept[at]))
}

// ofList returns the versions that a target's list gives a use. A complete list decides even if it lacks the source.
func (s *State) ofList(t *Target, use Use) (versions []string, isDecided bool) {
	listed, isOpen := s.Lists[t.Label].Versions(use.Requirement, s.Tool)
	switch {
	case len(listed) == 0:
		return nil, !isOpen
	case len(listed) > 1 && use.Kind == Module:
		return s.ofCall(t, use, listed), true
	}
	return listed, true
}

// ofEntries returns the version of a target that records none.
func (s *State) ofEntries(t *Target, use Use) []string {
	switch {
	case t.Label == "": // nothing tells whether a directory without a rule is new
		return s.implied(t, use, true)
	case !t.IsRoot:
		return s.implied(t, use, s.hasRule(t))
	case s.hasRule(t): // a root that lists nothing follows its module
		return s.pinned(t.Module, use)
	}
	return nil // a new root
}

// recorded returns the pin of a use in mirror_json, also if its root or its call has been renamed.
func (s *State) recorded(t *Target, use Use) []string {
	holders := []string{t.holder()}
	if t.IsRoot && s.hasRule(t) { // its list has the versions, and the pin only tells which call has which
		holders = append(holders, packageOf(t.Label))
	}
	if recorded := s.firstRecord(holders, use); len(recorded) > 0 {
		return recorded
	}
	if use.Kind == Module {
		return s.ofRenamedCall(t, use)
	}
	return nil
}

// firstRecord returns the pin of a use for the first of some holders that has one.
func (s *State) firstRecord(holders []string, use Use) []string {
	for _, holder := range holders {
		if version := s.records[place{holder, use.Source, use.Call.Site}]; version != "" {
			return only(version)
		}
	}
	return nil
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
	if len(named) == 0 {
		if !existed {
			return nil
		}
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
	if version := r.Selected(s.Facts); s.locked.has(r.Source, version) {
		return only(version)
	}
	former := s.locked[r.Source]
	for _, e := range entriesFor(r.Source, current) {
		former = without(former, only(e.Selected(s.Facts)))
	}
	if len(former) != 1 {
		return nil
	}
	return former
}
