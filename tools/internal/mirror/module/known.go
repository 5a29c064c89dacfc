package module

import (
	"context"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/source"
)

// Known returns what facts say about remote modules, in the versions that they select for each constraint. Facts have no selection for a
// range that only a directory has: its version is in the directory's record, and KnownVersion takes that.
func Known(facts fact.Facts, tool provider.Tool) config.RemoteFunc {
	return func(call config.RemoteCall) *config.Remote {
		s, _ := ParseSource(call.Source, tool)
		selected, _ := facts.SelectedModule(s.Package, call.Version)
		return KnownVersion(facts, tool, call.Source, selected)
	}
}

// KnownVersion returns what facts say about a module, or nil. Only a registry module has a version.
func KnownVersion(facts fact.Facts, tool provider.Tool, text, version string) *config.Remote {
	s, err := ParseSource(text, tool)
	if err != nil {
		return nil
	}
	name := s.Package
	if s.IsRegistry() {
		name += "/" + version
	}
	calls, ok, err := facts.ModuleCalls(name, s.Subdir, tool)
	if !ok || err != nil {
		return nil
	}
	return &config.Remote{Source: s.Short(tool), Version: version, Package: name, ModuleCalls: calls}
}

// knownEntry returns what facts say about an entry of a request, or nil.
func knownEntry(facts fact.Facts, tool provider.Tool, entry fact.Module) *config.Remote {
	if entry.IsExact {
		version, _ := exactVersion(entry) // a module outside registries has none
		return KnownVersion(facts, tool, entry.Source, version)
	}
	return Known(facts, tool)(config.RemoteCall{Source: entry.Source, Version: entry.Version})
}

// RecordedKeys returns the keys of the facts that answer a call and, unless it is exact, its nested calls. It is empty if the call is not
// recorded. An exact call counts as recorded without its selection, whose key is returned all the same.
func RecordedKeys(facts fact.Facts, tool provider.Tool, call fact.Module) (keys []string) {
	seen := map[string]bool{}
	for queue := []fact.Module{call}; len(queue) > 0; queue = queue[1:] {
		m := queue[0]
		known := knownEntry(facts, tool, m)
		if known == nil || seen[m.String()] {
			continue
		}
		seen[m.String()] = true
		s, _ := ParseSource(m.Source, tool)
		keys = append(keys, fact.ModulePackageKey(known.Package), fact.ModuleCallsKey(known.Package, s.Subdir))
		if s.IsRegistry() {
			keys = append(keys, fact.ResolveModuleKey(s.Package, m.Version))
		}
		if !m.IsExact {
			queue = append(queue, known.Modules...)
		}
	}
	return keys
}

// DecidingKeys returns the keys of the facts that decide the version or content of some calls, and of the nested calls that Run follows.
// isComplete is false if the facts lack a module, whose nested calls are then unknown.
func DecidingKeys(facts fact.Facts, tool provider.Tool, calls []fact.Module) (keys map[string]bool, isComplete bool) {
	type visit struct {
		source, constraint  string
		isGathered, isExact bool
	}
	keys, isComplete = map[string]bool{}, true
	seen := map[visit]bool{}
	for queue := slices.Clone(calls); len(queue) > 0; queue = queue[1:] {
		m := queue[0]
		if seen[visit{m.Source, m.Version, m.Gathered, m.IsExact}] {
			continue
		}
		seen[visit{m.Source, m.Version, m.Gathered, m.IsExact}] = true
		if s, _ := ParseSource(m.Source, tool); s.IsRegistry() {
			keys[fact.ResolveModuleKey(s.Package, m.Version)] = true
		} else {
			keys[fact.ModulePackageKey(s.Package)] = true
		}
		known := knownEntry(facts, tool, m)
		if known == nil {
			isComplete = false
			continue
		}
		for _, nested := range followedCalls(m, known.ModuleCalls) {
			nested.Gathered = m.Gathered
			queue = append(queue, nested)
		}
	}
	return keys, isComplete
}

// Versions lists the versions of a registry module.
func Versions(ctx context.Context, set *source.Set, tool provider.Tool, text string) (*source.Listing, error) {
	s, err := ParseSource(text, tool)
	if err != nil {
		return nil, err
	}
	return set.ModuleVersions(ctx, source.Module{Host: s.registry.host, Path: s.registry.path})
}
