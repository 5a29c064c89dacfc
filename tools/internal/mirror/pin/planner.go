package pin

import (
	"context"
	"maps"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/resolve"
	"rules_tf_mirror/tools/internal/mirror/source"
)

// Planner chooses the versions of all targets.
type Planner struct {
	Targets  []*Target // each directory before its roots
	Now      *State    // before the run
	Merge    *Merge
	Evidence fact.Facts // of the Merge
	Upgrade  Upgrade
	Entries  []Entry // of the manifest
	// HandWritten says that no mirror_json is maintained, so targets can have only the versions of Entries.
	HandWritten bool
	// Facts say what remote modules require. Plan adds those that it resolves, and notes them in Learned too.
	Facts, Learned fact.Facts
	Source         *source.Set // nil: no request is sent
	Step           func(text string)

	workspace versionSets            // locked already
	published map[Requirement]string // the newest allowed version in the registry
	failed    map[string]error       // by source
}

// Plan sets the Uses of all targets.
func (p *Planner) Plan(ctx context.Context) error {
	p.published = map[Requirement]string{}
	p.failed = map[string]error{}
	for _, t := range p.Targets {
		t.Lock.yields = t.Lock.IsUntracked && p.Now.hasPins(t)
	}
	return p.plan(ctx)
}

// Outcome is what verifying a plan has shown.
type Outcome struct {
	Facts  fact.Facts       // as they are recorded now
	Failed map[string]error // why sources could not be locked
}

// Conclude adapts the Uses to the outcome for a manifest: no target moves to a version that has failed, and targets follow hand-written
// entries. Otherwise the plan stands.
func (p *Planner) Conclude(ctx context.Context, manifest *fact.Request, o Outcome) error {
	maps.Copy(p.Facts, o.Facts)
	maps.Copy(p.failed, o.Failed)
	p.Entries = EntriesOf(manifest, p.Facts)
	if p.HandWritten || len(p.failed) > 0 {
		return p.plan(ctx)
	}
	return nil
}

func (p *Planner) plan(ctx context.Context) error {
	p.workspace = p.lockedVersions()
	if err := p.settleModules(ctx); err != nil {
		return err
	}
	open := p.chooseAll()
	if canQuery := p.Source != nil && !p.HandWritten; canQuery && len(open) > 0 {
		p.listProviders(ctx, open)
		p.chooseAll()
	}
	return context.Cause(ctx)
}

// Failures returns why sources could not be queried or locked.
func (p *Planner) Failures() map[string]error { return p.failed }

// HandWrittenEntries returns the entries that no target decides on.
func (p *Planner) HandWrittenEntries() []Entry {
	if p.HandWritten {
		return p.Entries
	}
	return filter(p.Entries, func(e Entry) bool { return !e.Gathered })
}

// lockedVersions returns the versions that the workspace has locked already, and those that lock files are about to add.
func (p *Planner) lockedVersions() versionSets {
	locked := versionsOf(p.Entries)
	if p.HandWritten {
		return locked
	}
	for source, versions := range p.Now.locked {
		locked.add(source, versions...)
	}
	for _, t := range p.Targets {
		if p.sharesLockedVersions(t) {
			for source, version := range p.Now.Locks[t.Dir] {
				locked.add(source, version)
			}
		}
	}
	return locked
}

// sharesLockedVersions reports whether other targets may take the versions in a directory's lock file.
func (p *Planner) sharesLockedVersions(t *Target) bool {
	switch {
	case t.IsRoot, !t.Listed, t.Lock.IsIgnored:
		return false
	case t.Lock.IsUntracked:
		return p.Now.Lists[t.Label].isAbsent() // the directory is new, and adopts them
	}
	return true
}

// chooseAll sets the Uses, and returns the requirements for which a registry has to list versions. Libraries come last, because they
// take what is mirrored for their callers.
func (p *Planner) chooseAll() map[Requirement]bool {
	open := map[Requirement]bool{}
	mirrored := versionsOf(p.HandWrittenEntries())
	chooseFor := func(t *Target) {
		t.Uses = nil
		for _, use := range t.required(p.Now.Tool) {
			use, isOpen := p.choose(t, use, mirrored[use.Source])
			if isOpen && use.Kind == Provider {
				open[use.Requirement] = true
			}
			t.Uses = append(t.Uses, use)
		}
	}
	for _, t := range slices.DeleteFunc(slices.Clone(p.Targets), (*Target).isCovered) {
		chooseFor(t)
		for _, use := range t.Uses {
			mirrored.add(use.Source, use.Version)
		}
	}
	for _, t := range filter(p.Targets, (*Target).isCovered) {
		chooseFor(t)
	}
	return open
}

// listProviders finds the newest published versions, with one request per source.
func (p *Planner) listProviders(ctx context.Context, open map[Requirement]bool) {
	wanted := slices.SortedFunc(maps.Keys(open), func(a, b Requirement) int { return strings.Compare(a.Key(), b.Key()) })
	request := &fact.Request{Tool: p.Now.Tool}
	for _, r := range wanted {
		request.Providers = append(request.Providers, fact.NewEntry(r.Source, r.Constraint))
	}
	for i, e := range resolve.Select(ctx, resolve.Options{Request: request, Source: p.Source, Step: p.Step}) {
		if version, ok := e.Selected(); ok {
			p.published[wanted[i]] = version.String()
		} else {
			p.failed[wanted[i].Source] = fact.Errorf(fact.KindOf(e.Err), "%s: %w", e.Label(), e.Err)
		}
	}
}
