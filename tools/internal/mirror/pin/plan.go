package pin

import (
	"context"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
)

// Input is what a run has gathered from the workspace and from Git.
type Input struct {
	Targets  []*Target // each directory before its roots
	Now      *State    // before the run
	Merge    *Merge
	Upgrade  Upgrade
	Manifest *fact.Request
	HasFacts bool // Bazel records which version each entry selects

	// HandWritten says that no mirror_json is maintained, so targets can have only the versions of the manifest's entries.
	HandWritten bool
}

// Plan is an Input whose targets have their Uses.
type Plan struct {
	Input
	chooser chooser
}

// NewPlan chooses the versions of all targets. It asks the catalog only where the input does not decide.
func NewPlan(ctx context.Context, in Input, catalog *Catalog) (*Plan, error) {
	for _, t := range in.Targets {
		t.Lock.yields = t.Lock.IsUntracked && in.Now.hasPins(t)
	}
	catalog.direct = in.DirectCalls()
	entries, selections := selectEntries(ctx, in, catalog)
	c := chooser{Input: in, catalog: catalog, entries: entries, selections: selections, locked: lockedVersions(in, entries)}
	if err := settleModules(ctx, c); err != nil {
		return nil, err
	}
	if open := c.chooseAll(); len(open) > 0 {
		catalog.listProviders(ctx, open)
		c.chooseAll()
	}
	return &Plan{in, c}, context.Cause(ctx)
}

// Remote returns what the remote modules of a target require, in the versions that it uses.
func (p *Plan) Remote(t *Target) config.RemoteFunc { return p.chooser.remote(t) }

// HandWrittenEntries returns the entries that no target decides on.
func (p *Plan) HandWrittenEntries() []Entry { return p.handWritten(p.chooser.entries) }

func (in Input) handWritten(entries []Entry) []Entry {
	if in.HandWritten {
		return entries
	}
	return filter(entries, func(e Entry) bool { return !e.Gathered })
}

// selectEntries returns the entries of the manifest, in which the hand-written ones have moved. The selections are those moves, by
// the keys of their facts. A source that has failed stays where it is.
func selectEntries(ctx context.Context, in Input, catalog *Catalog) (entries []Entry, selections map[string]string) {
	entries = EntriesOf(in.Manifest, catalog.Facts)
	movable := filter(in.handWritten(entries), func(e Entry) bool { return e.exact() == "" })
	var open []Requirement
	for _, e := range movable {
		if e.Version == "" || in.Upgrade.seeksNewest(e.Source) {
			open = append(open, e.Requirement)
		}
	}
	if in.HasFacts {
		catalog.listProviders(ctx, open)
	}
	recovered := in.Merge.Selections(entries)
	selections = map[string]string{}
	for _, e := range movable {
		if version := in.Upgrade.moveOf(e, recovered[e.Key()], catalog.published[e.Key()]); version != "" {
			selections[e.Key()] = version
		}
	}
	for i, e := range entries {
		version, moves := selections[e.Key()]
		if lasts := in.HasFacts && catalog.Failed[e.Source] == nil; moves && lasts {
			entries[i].Version = version
		}
	}
	return entries, selections
}

// lockedVersions returns the versions that the workspace has locked already, and those that lock files are about to add.
func lockedVersions(in Input, entries []Entry) versionSets {
	locked := versionsOf(entries)
	if in.HandWritten {
		return locked
	}
	for source, versions := range in.Now.locked {
		locked.add(source, versions...)
	}
	for _, t := range filter(in.Targets, in.Now.sharesLockedVersions) {
		for source, version := range in.Now.Locks[t.Dir] {
			locked.add(source, version)
		}
	}
	return locked
}

// sharesLockedVersions reports whether other targets may take the versions in a directory's lock file.
func (s *State) sharesLockedVersions(t *Target) bool {
	switch {
	case t.IsRoot, !t.Listed, t.Lock.IsIgnored:
		return false
	case t.Lock.IsUntracked:
		return s.Lists[t.Label].IsAbsent() // the directory is new, and adopts them
	}
	return true
}

// chooseAll sets the Uses, and returns the requirements for which a registry has to list versions. Libraries come last, because they
// take what is mirrored for their callers.
func (c chooser) chooseAll() (open []Requirement) {
	mirrored := versionsOf(c.handWritten(c.entries))
	chooseFor := func(t *Target) {
		t.Uses = t.required(c.Now.Tool)
		for i, use := range t.Uses {
			t.Uses[i] = c.choose(t, use, mirrored[use.Source])
			if t.Uses[i].isOpen && !c.HandWritten {
				open = append(open, use.Requirement)
			}
		}
	}
	for _, t := range slices.DeleteFunc(slices.Clone(c.Targets), (*Target).isCovered) {
		chooseFor(t)
		for _, use := range t.Uses {
			mirrored.add(use.Source, use.Version)
		}
	}
	for _, t := range filter(c.Targets, (*Target).isCovered) {
		chooseFor(t)
	}
	return open
}
