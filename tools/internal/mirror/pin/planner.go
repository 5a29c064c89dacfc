package pin

import (
	"context"
	"maps"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/resolve"
	"rules_tf_mirror/tools/internal/mirror/source"
)

// Planner chooses the versions of all targets.
type Planner struct {
	Targets  []*Target // each directory before its roots
	Now      *State    // before the run
	Head     *State    // the last commit, to report the changes of hand-written entries; may be nil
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

// Plan sets the Uses of all targets. It may be called again after Fail, or with other Entries.
func (p *Planner) Plan(ctx context.Context) error {
	if p.published == nil {
		p.published = map[Requirement]string{}
		p.failed = map[string]error{}
	}
	p.findLocked()
	if err := p.settleModules(ctx); err != nil {
		return err
	}
	if open := p.chooseAll(); len(open) > 0 && p.Source != nil && !p.HandWritten {
		p.listProviders(ctx, open)
		p.chooseAll()
	}
	return context.Cause(ctx)
}

// Fail notes that a source could not be locked. No target moves to a new version of it then.
func (p *Planner) Fail(source string, err error) { p.failed[source] = err }

// Failures returns why sources could not be queried or locked.
func (p *Planner) Failures() map[string]error { return p.failed }

func (p *Planner) isHandWritten(e Entry) bool { return p.HandWritten || !e.Gathered }

func (p *Planner) findLocked() {
	p.workspace = versionSets{}
	for _, e := range p.Entries {
		p.workspace.add(e.Source, e.Version)
	}
	if p.HandWritten {
		return
	}
	for source, versions := range p.Now.locked {
		p.workspace.add(source, versions...)
	}
	for _, t := range p.Targets {
		if t.Listed && !t.IsRoot && !t.IgnoresLock {
			for source, version := range p.Now.Locks[t.Dir] {
				p.workspace.add(source, version)
			}
		}
	}
}

// chooseAll sets the Uses, and returns the requirements for which a registry has to list versions.
func (p *Planner) chooseAll() map[Requirement]bool {
	open := map[Requirement]bool{}
	mirrored := versionSets{}
	for _, e := range p.Entries {
		if p.isHandWritten(e) {
			mirrored.add(e.Source, e.Version)
		}
	}
	for _, covered := range []bool{false, true} {
		for _, t := range p.Targets {
			if t.isCovered() != covered {
				continue
			}
			t.Uses = nil
			for _, use := range t.required(p.Now.Tool) {
				use, isOpen := p.choose(t, use, mirrored[use.Source])
				if isOpen && use.Kind == Provider {
					open[use.Requirement] = true
				}
				if !covered {
					mirrored.add(use.Source, use.Version)
				}
				t.Uses = append(t.Uses, use)
			}
		}
	}
	return open
}

// required returns the uses of a target without versions.
func (t *Target) required(tool provider.Tool) (uses []Use) {
	if !t.IsValid() {
		return nil
	}
	for _, a := range slices.SortedFunc(maps.Keys(t.Config.Constraints), provider.Address.Compare) {
		uses = append(uses, Use{Requirement: OfProvider(a, t.Config.Constraints[a])})
	}
	for _, call := range t.Config.Calls {
		if r := ParseModule(call.Source, call.Version, tool); r.Source != "" && call.Found != nil {
			uses = append(uses, Use{Requirement: r, Call: call})
		}
	}
	return uses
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
			p.Fail(wanted[i].Source, fact.Errorf(fact.KindOf(e.Err), "%s: %w", e.Label(), e.Err))
		}
	}
}
