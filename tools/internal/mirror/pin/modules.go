package pin

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/module"
)

// maxRounds ends modules that keep calling new ones. Each level of calls takes a round to resolve and one to read.
const maxRounds = 2 * 32

// Remote returns what the remote modules of a target require, in the versions that it uses.
func (p *Planner) Remote(t *Target) config.RemoteFunc {
	return func(call config.RemoteCall) *config.Remote {
		version, _ := p.moduleVersion(t, call)
		return module.KnownVersion(p.Facts, p.Now.Tool, call.Source, version)
	}
}

// Recorded is Remote for directories, from the pins in a mirror_json file and the selections in facts alone.
func Recorded(f Files, workspace string) config.RemoteFunc {
	s := NewState(f, nil)
	return func(call config.RemoteCall) *config.Remote {
		dir, _ := filepath.Rel(workspace, call.Root)
		r := ParseModule(call.Source, call.Version, f.Tool)
		pinned := only(s.records[place{filepath.ToSlash(dir), r.Source, call.Site}])
		version, _ := Choose(r, Candidates{Pinned: pinned, Entries: s.entries})
		return module.KnownVersion(f.Facts, f.Tool, call.Source, version)
	}
}

func (p *Planner) moduleVersion(t *Target, call config.RemoteCall) (version string, isOpen bool) {
	r := ParseModule(call.Source, call.Version, p.Now.Tool)
	if r.Source == "" {
		return "", false
	}
	use, isOpen := p.choose(t, Use{Requirement: r, Call: call}, nil)
	return use.Version, isOpen
}

// settleModules resolves and reads until each Config has the module versions of its target, which decide its providers.
func (p *Planner) settleModules(ctx context.Context) error {
	asked := map[string]bool{}
	for range maxRounds {
		calls, selections := p.openCalls(asked)
		if err := p.resolveModules(ctx, calls, selections); err != nil {
			return err
		}
		directories := p.readStale(false)
		roots := p.readStale(true)
		if len(calls)+directories+roots == 0 {
			return nil
		}
	}
	return fmt.Errorf("module calls exceed the limit of %d levels", maxRounds/2)
}

// openCalls returns the calls that need a request, and the selections of those whose version is decided.
func (p *Planner) openCalls(asked map[string]bool) (calls []fact.Module, selections fact.Facts) {
	selections = fact.Facts{}
	if p.Source == nil {
		return nil, selections
	}
	for _, t := range filter(p.Targets, (*Target).hasConfig) {
		for _, call := range t.Config.Calls {
			version, isOpen := p.moduleVersion(t, call)
			if isOpen {
				version = ""
			} else if !p.lacks(call.Source, version) {
				continue
			}
			m := fact.Module{
				Source: call.Source, Version: cmp.Or(version, call.Version), WantedBy: []string{fmt.Sprintf("%s:%d", call.File, call.Line)},
			}
			if asked[m.String()] {
				continue
			}
			if version != "" {
				selections.Set(ParseModule(m.Source, version, p.Now.Tool).Key(), fact.Selection{Version: version})
			}
			asked[m.String()] = true
			calls = append(calls, m)
		}
	}
	return calls, selections
}

// lacks reports whether a package has to be downloaded: it is unknown, or its tag or branch is to be followed.
func (p *Planner) lacks(text, version string) bool {
	parsed, _ := module.ParseSource(text, p.Now.Tool) // resolving reports an invalid one
	if p.failed[cmp.Or(parsed.Package, text)] != nil {
		return false
	}
	return p.followsReference(parsed.Package) || module.KnownVersion(p.Facts, p.Now.Tool, text, version) == nil
}

// followsReference reports whether a source without versions may get other content. That concerns all its callers.
func (p *Planner) followsReference(source string) bool {
	key := fact.ModulePackageKey(source)
	if fact.IsRegistryModule(source) || p.Learned[key] != nil {
		return false
	}
	return p.Upgrade.namesEverywhere(source) || p.Evidence[key] != nil
}

func (p *Planner) resolveModules(ctx context.Context, calls []fact.Module, facts fact.Facts) error {
	if len(calls) == 0 {
		return nil
	}
	for key, value := range p.Facts {
		about := fact.ParseKey(key)
		mayChange := about.Subject == fact.OfModule && p.followsReference(about.Source)
		if about.Topic != fact.SelectionTopic && !mayChange {
			facts[key] = value
		}
	}
	result, err := module.Run(ctx, module.Options{
		Tool: p.Now.Tool, Calls: calls, Facts: facts, Source: p.Source, Shallow: true, Step: p.Step,
	})
	if err != nil {
		return err
	}
	for key, value := range result.Facts {
		if _, isSelection := parseKey(key); !isSelection && !fact.Same(facts[key], value) {
			p.Facts[key] = value
			p.Learned[key] = value
		}
	}
	for _, a := range result.Answers {
		if a.Err != nil {
			p.failed[cmp.Or(a.Package(), a.Source)] = a.Err
		} else {
			p.published[ParseModule(a.Source, a.Version, p.Now.Tool)] = a.Selected
		}
	}
	return nil
}

// readStale reads the roots, or the directories, that were read with other modules than they use. It returns their number.
func (p *Planner) readStale(roots bool) int {
	var stale []*Target
	var jobs []config.Job
	adopted := 0
	for _, t := range filter(p.Targets, (*Target).hasConfig) {
		switch {
		case t.IsRoot != roots, t.Config.IsCurrent(p.Remote(t)):
		case t.IsRoot && t.Module.Config.IsCurrent(p.Remote(t)):
			t.Config = t.Module.Config
			adopted++
		default:
			stale = append(stale, t)
			jobs = append(jobs, t.Config.Again(p.Remote(t)))
		}
	}
	for i, read := range config.ReadAll(jobs) {
		stale[i].Config = read
	}
	return len(stale) + adopted
}
