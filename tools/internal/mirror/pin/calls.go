package pin

import (
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/module"
)

// A rule lists the versions of a remote module, but not which call has which. This file works that out from mirror_json.

// ofCall returns which of the listed versions of a module is that of one call, or several if nothing tells. A call that
// mirror_json does not know has been renamed or moved, if there is a version that no other call has.
func (s *State) ofCall(t *Target, use Use, listed []string) []string {
	if known := s.knownOfCall(t, use, listed); len(known) > 0 {
		return known
	}
	unclaimed := listed
	for _, call := range t.Config.Calls {
		if r := ParseModule(call.Source, call.Version, s.Tool); r.Source == use.Source && call.Site != use.Call.Site {
			unclaimed = without(unclaimed, s.knownOfCall(t, Use{Requirement: r, Call: call}, listed))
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

// isNewCall reports whether no entry of mirror_json names the call of a use.
func (s *State) isNewCall(t *Target, use Use) bool {
	return use.Kind == Module && len(s.named(t, use)) == 0
}

// ofRenamedCall returns the pins of the target's calls that are gone, if a use may be one of them.
func (s *State) ofRenamedCall(t *Target, use Use) []string {
	isMoved := s.Moves.Former(t.Dir) != t.Dir // a site has the path of its local module
	if !isMoved && !s.isNewCall(t, use) {
		return nil
	}
	return s.ofGoneCalls(t, use)
}

// ofGoneCalls returns a target's pins of a module for the calls that it no longer has.
func (s *State) ofGoneCalls(t *Target, use Use) (versions []string) {
	for _, site := range s.sites[place{holder: t.holder(), source: use.Source}] {
		if !slices.ContainsFunc(t.Config.Calls, func(call config.RemoteCall) bool { return call.Site == site }) {
			versions = append(versions, s.pinAt(place{t.holder(), use.Source, site}))
		}
	}
	return versions
}

// formerVersion picks one of the versions that a target had. A call that is new beside another had none.
func (s *State) formerVersion(t *Target, use Use, had []string) string {
	if allowed := use.Newest(had); allowed != "" {
		return allowed
	}
	hasOldVersion := func(other config.RemoteCall) bool {
		return other.Source == use.Call.Source && slices.Contains(had, other.Found.Version)
	}
	if s.isNewCall(t, use) && slices.ContainsFunc(t.resolvedCalls(), hasOldVersion) {
		return ""
	}
	return highest(had)
}

// unassigned returns the listed versions of a module that a root loses because nothing told which of its calls had them.
func (s *State) unassigned(t *Target, use Use, calls Uses) []string {
	listed := s.listed(t, use)
	if isCallDeleted := len(calls) < len(listed); isCallDeleted || !s.isNewCall(t, use) {
		return nil
	}
	for _, call := range calls {
		listed = without(listed, []string{call.Version, call.Old})
	}
	return filter(listed, use.Allows)
}

// DirectCalls returns the calls of remote modules that the workspace's own files have. mirror_json also repeats the calls that facts
// name, so a gathered entry counts only if no fact explains it. The result is never nil.
func (in Input) DirectCalls() []fact.Module {
	normal := func(source string) string {
		s, _ := module.ParseSource(source, in.Now.Tool)
		return s.Package
	}
	direct, isListed, isNested := []fact.Module{}, map[[2]string]bool{}, map[string]bool{}
	for _, t := range filter(in.Targets, (*Target).hasConfig) {
		for _, call := range t.Config.Calls {
			if key := [2]string{call.Source, call.Version}; call.IsNested {
				isNested[normal(call.Source)] = true
			} else if !isListed[key] {
				isListed[key] = true
				direct = append(direct, fact.Module{Source: call.Source, Version: call.Version})
			}
		}
	}
	return append(direct, filter(in.Manifest.Modules, func(m fact.Module) bool { return !m.Gathered || !isNested[normal(m.Source)] })...)
}
