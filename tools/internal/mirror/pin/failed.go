package pin

import (
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
)

// Needs reports whether a target depends on the entry of a provider, which has a version if one could be selected.
func (p *Plan) Needs(t *Target, e Entry) bool {
	if t.IsUnit() && slices.Contains(p.UnitEntries(t), Short(e.Source, p.Now.Tool)+":"+e.exact()) {
		return true
	}
	return slices.ContainsFunc(p.Versions[t].of(e.Source), func(use Use) bool {
		if use.Kind != Provider {
			return false
		}
		if use.Version != "" {
			return use.Version == e.Version || use.Version == e.exact()
		}
		return use.Constraint == e.Constraint
	})
}

// FailedModule returns why a remote module of a target could not be resolved, or nil. A source that has failed for another call only is
// no fault of this target.
func (p *Plan) FailedModule(t *Target) error {
	for _, call := range filter(t.Config.Calls, func(call config.RemoteCall) bool { return call.Found == nil }) {
		isListed := p.answers.published[ParseModule(call.Source, call.Version, p.Now.Tool).Key()] != ""
		if err := p.answers.Failed[packageOfCall(call.Source, p.Now.Tool)]; err != nil && !isListed {
			return err
		}
	}
	return nil
}
