package module

import (
	"context"
	"maps"
	"path"
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
)

// confirmCallers fails if a fact says that a module calls a package, and that module, as its own source has it now, does not.
// Whoever edits the lockfile could otherwise choose the host that gets the user's cloud credentials. seen ends cycles.
func (r *run) confirmCallers(ctx context.Context, pkg string, seen map[string]bool) error {
	if seen[pkg] {
		return nil
	}
	seen[pkg] = true
	for _, key := range r.callersOf(ctx, pkg) {
		caller := fact.ParseKey(key)
		if err := r.confirmCallers(ctx, caller.Source, seen); err != nil {
			return err
		}
		if r.isConfirmed(key, pkg) {
			continue
		}
		calls, err := r.freshCalls.Do(ctx, key, func(ctx context.Context) (fact.ModuleCalls, error) { return r.readAfresh(ctx, key) })
		if err != nil {
			return fact.Errorf(fact.KindOf(err), "cannot confirm that %s calls it: %w", Shown(caller.Source), err)
		}
		if !r.hasCall(calls.Modules, pkg) {
			return fact.Errorf(fact.ContentChanged, "MODULE.bazel.lock says that %s calls it, but that module does not.\n"+
				"Restore the lockfile from version control. If that module has changed, accept the change:\n"+
				"    bazel run //:providers_lock -- '--upgrade=%s'", Shown(caller.Source), caller.Source)
		}
	}
	return nil
}

// callersOf returns the keys of the facts, trusted or not, that have a call of a package.
func (r *run) callersOf(ctx context.Context, pkg string) []string {
	r.mu.Lock()
	all := []fact.Facts{r.Facts, r.Lockfile, maps.Clone(r.facts)}
	r.mu.Unlock()
	calls := map[string][]fact.Module{}
	for _, facts := range all {
		for key := range facts {
			calls[key] = append(calls[key], r.callsAt(facts, key).Modules...)
		}
	}
	keys := slices.Sorted(maps.Keys(calls))
	if !r.Shallow { // otherwise the calls of the request are only a part
		keys = r.reachable(ctx, calls)
	}
	return slices.DeleteFunc(keys, func(key string) bool { return !r.hasCall(calls[key], pkg) })
}

// reachable returns the keys of the calls facts that the request leads to. Others are left over, and their sources may be gone.
func (r *run) reachable(ctx context.Context, calls map[string][]fact.Module) (keys []string) {
	for queue := slices.Clone(r.Calls); len(queue) > 0; queue = queue[1:] {
		a := &Answer{Module: queue[0]}
		name, err := r.choose(ctx, a)
		if key := fact.ModuleCallsKey(name, a.source.Subdir); err == nil && !slices.Contains(keys, key) {
			keys = append(keys, key)
			queue = append(queue, calls[key]...)
		}
	}
	return keys
}

// isConfirmed reports whether this run has read a call from a package that it fetched anew.
func (r *run) isConfirmed(key, pkg string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	_, isFresh := r.confirmed.Load(key)
	return isFresh && r.hasCall(r.callsAt(r.facts, key).Modules, pkg)
}

// callsAt returns the calls in a fact; none if it is about something else.
func (r *run) callsAt(facts fact.Facts, key string) fact.ModuleCalls {
	name, subdir, isCalls := fact.CutModuleCallsKey(key)
	if !isCalls {
		return fact.ModuleCalls{}
	}
	calls, _, _ := facts.ModuleCalls(name, subdir, r.Tool)
	return calls
}

func (r *run) hasCall(calls []fact.Module, pkg string) bool {
	return slices.ContainsFunc(calls, func(m fact.Module) bool {
		s, _ := ParseSource(m.Source, r.Tool)
		return s.Package == pkg
	})
}

// readAfresh returns the calls that a fact is about, from where the source is located now.
func (r *run) readAfresh(ctx context.Context, key string) (fact.ModuleCalls, error) {
	name, subdir, _ := fact.CutModuleCallsKey(key)
	s, version, err := parseName(name, r.Tool)
	if err != nil {
		return fact.ModuleCalls{}, err
	}
	at, err := follow(ctx, r.Source, r.Tool, s, version)
	if err != nil {
		return fact.ModuleCalls{}, err
	}
	p, err := r.fromLocation(ctx, at)
	if err != nil {
		return fact.ModuleCalls{}, err
	}
	return r.readFiles(p.dir, path.Join(at.Subdir, subdir))
}
