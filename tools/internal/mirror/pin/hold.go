package pin

import (
	"fmt"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/module"
)

// An upgrade to a version that has failed is simply not chosen. The upgrade of a module can also fail through what the new version
// needs, such as a provider whose signer is refused. This file holds those upgrades back, so that a directory that worked still works.

// HoldBack withdraws the module upgrades of a plan that need something which has failed, and reports whether there were any. The next
// plan gives those calls what they had.
func (c *Catalog) HoldBack(p *Plan) bool {
	before := len(c.held)
	for _, t := range filter(p.Targets, (*Target).hasConfig) {
		if t.isContradicted() && p.Upgrade.IsRequested() {
			c.Contradictions = append(c.Contradictions, t.Config.Errors...)
		}
		for _, call := range p.callsLeadingToFailure(t) {
			source := packageOfCall(call.Source, c.tool)
			if use := p.chooseCall(t, call); use.Cause == ByUpgrade && use.Version != use.Old {
				c.held[place{holder: t.LockDir(), source: source}] = true
			} else if revisionOf(c.Facts, source) != revisionOf(p.Now.Facts, source) {
				c.holdReference(p, source)
			}
		}
	}
	for source := range c.Failures {
		c.holdReference(p, source)
	}
	return len(c.held) > before
}

// holdReference takes an upgraded source without versions back to its recorded package, which all its callers share.
func (c *Catalog) holdReference(p *Plan, source string) {
	key := fact.ModulePackageKey(source)
	isUpgraded := p.MayReplace(Module, source) && p.Now.Facts[key] != nil
	if !isUpgraded || c.Evidence[key] != nil { // what a merge brings has to be verified
		return
	}
	c.held[place{source: source}] = true
	for key := range c.Fetched {
		if fact.ParseKey(key).Source != source {
			continue
		}
		delete(c.Fetched, key)
		delete(c.Facts, key)
		if recorded := p.Now.Facts[key]; recorded != nil {
			c.Facts[key] = recorded
		}
	}
}

// IsHeldBack reports whether a source without versions keeps its recorded package, although an upgrade names it.
func (p *Plan) IsHeldBack(source string) bool { return p.answers.held[place{source: source}] }

// isHeldEntry reports whether a hand-written entry gives its version to a call whose upgrade is held back.
func (in Input) isHeldEntry(e Entry, a Answers) bool {
	return in.HandWritten && slices.ContainsFunc(in.Targets, func(t *Target) bool { return a.held[place{t.LockDir(), e.Source, ""}] })
}

// callsLeadingToFailure returns the calls that come from the same module block as a failed requirement.
func (p *Plan) callsLeadingToFailure(t *Target) []config.RemoteCall {
	failed := filter(t.Config.Calls, func(call config.RemoteCall) bool { return p.needsFailure(t, call) })
	if t.isContradicted() {
		failed = p.contradictingCalls(t)
	}
	return filter(t.Config.Calls, func(call config.RemoteCall) bool {
		return slices.ContainsFunc(failed, func(other config.RemoteCall) bool { return other.File == call.File && other.Line == call.Line })
	})
}

// needsFailure reports whether a call brings its target something that has failed: the module itself, or a provider version. What the
// target needed before the run is no reason to hold an upgrade back.
func (p *Plan) needsFailure(t *Target, call config.RemoteCall) bool {
	if call.Found == nil {
		return p.failureOfCall(t, call) != nil
	}
	var former config.Remote
	for _, old := range t.beforeRun().resolvedCalls() {
		if old.Source == call.Source && old.File == call.File && old.Line == call.Line {
			former = *old.Found
		}
	}
	if former.Package != call.Found.Package && p.failureOfCall(t, call) != nil {
		return true
	}
	for source, constraint := range call.Found.Providers {
		if old, wasRequired := former.Providers[source]; wasRequired && old == constraint {
			continue
		}
		use := p.Versions[t].Find(source, "")
		isForced := !Requirement{Provider, source, constraint}.Allows(use.Old)
		if isForced && (use.hasFailed || p.answers.failure(use, use.Version) != nil) {
			return true
		}
	}
	return false
}

// isContradicted reports whether the chosen modules have made a target invalid, as by constraints that exclude each other.
func (t *Target) isContradicted() bool { return t.beforeRun().IsValid() && !t.IsValid() }

// contradictingCalls returns the calls that exclude a provider version which the target has had, or else all its calls.
func (p *Plan) contradictingCalls(t *Target) []config.RemoteCall {
	excluding := filter(t.resolvedCalls(), func(call config.RemoteCall) bool {
		for source, constraint := range call.Found.Providers {
			r := Requirement{Provider, source, constraint}
			if old := p.past(t, Use{Requirement: r}).old; old != "" && !r.Allows(old) {
				return true
			}
		}
		return false
	})
	if len(excluding) == 0 {
		return t.Config.Calls
	}
	return excluding
}

// HeldBack returns a warning for each module whose upgrade was withdrawn, unless its own error says so.
func (p *Plan) HeldBack() (warnings []string) {
	sources := map[string]bool{}
	for at := range p.answers.held {
		if hasOwnError := at.holder == "" && p.HasFailure(at.source); !hasOwnError {
			sources[module.Shown(Short(at.source, p.Now.Tool))] = true
		}
	}
	for _, source := range slices.Sorted(maps.Keys(sources)) {
		warnings = append(warnings, fmt.Sprintf("the upgrade of %s is held back where it needs what cannot be locked; see the error", source))
	}
	return warnings
}
