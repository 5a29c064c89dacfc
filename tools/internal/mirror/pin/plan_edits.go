package pin

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// --edit rewrites the configuration between two plans, and selects nothing here. This file answers its questions about those plans.

// CounterpartsOf returns the consumers whose versions a promotion offers to a consumer.
func (p *Plan) CounterpartsOf(c *Consumer) []*Consumer {
	return xslices.Map(p.Upgrade.counterpartsOf(c), func(other *counterpart) *Consumer { return other.Consumer })
}

// Tested returns the versions that a promotion offers to a use, oldest first.
func (p *Plan) Tested(c *Consumer, use Use) []string { return p.Upgrade.tested(c, use) }

// SelectsAllOf reports whether --root selects a root module, or a directory with all its root modules.
func (p *Plan) SelectsAllOf(c *Consumer) bool {
	if c.IsRoot {
		return p.Upgrade.covers(c)
	}
	return p.Upgrade.selectsWhole(c)
}

// Objection is a reason against a version that an edit of the configuration requires. An ordinary upgrade would have been held back for it.
type Objection struct {
	Source string // of the provider, or the package that the consumer's own module block calls; empty if the cause is not known
	Reason string
	Err    error // if something has failed

	IsOfCall    bool // it concerns a module call, so only an edit of that module block can have caused it
	IsDowngrade bool // it says only that a module lowers this provider, which naming the module allows
}

// Objections returns the reasons against the versions and modules that a verified plan gives a consumer, such as a failed package or an
// excluded release. It treats every change as the result of an edit. An invalid consumer gets one objection, with its errors.
func (c *Catalog) Objections(p *Plan, verified fact.Facts, consumer *Consumer) (all []Objection) {
	if !consumer.IsValid() {
		return []Objection{{Reason: strings.Join(consumer.Config.Errors, "\n")}}
	}
	h := holdFinder{c.chooserFor(p).rememberingLeads(), p.Versions, p.Tools, verified}
	obstacles := h.obstacles(consumer)
	for _, call := range consumer.Config.Calls {
		o := Objection{Source: packageOfCall(outermost(call).Source, p.Now.Tool), Reason: obstacles[blockOf(call)].Reason, IsOfCall: true}
		if o.Err = h.failureOfCall(consumer, call); o.Err != nil || o.Reason != "" {
			all = append(all, o)
		}
	}
	for _, use := range p.Versions[consumer] {
		o := Objection{Source: use.Source, Reason: h.whyUnwanted(consumer, use)}
		if use.hasFailed {
			o.Err = cmp.Or(c.failure(use, use.joint.Exact()), c.failure(Use{Requirement: use.joint}, ""))
		} else if use.Kind == Provider && use.Version != use.Old {
			o.Err = c.failure(use, use.Version)
		}
		if use.hasFailed && o.Err == nil {
			o.Reason = Short(use.Source, p.Now.Tool) + " cannot be locked"
		}
		if o.Err == nil && o.Reason == "" && h.isForcedDown(use) {
			o.IsDowngrade, o.Reason = true, fmt.Sprintf("it would downgrade %s from %s to %s. To upgrade the module anyway, name it in --upgrade",
				Short(use.Source, p.Now.Tool), use.Old, use.Version)
		}
		if o.Err != nil || o.Reason != "" {
			all = append(all, o)
		}
	}
	return all
}

// whyUnwanted says why an ordinary upgrade would not give a use its new version, or returns "". It leaves out downgrades.
func (h holdFinder) whyUnwanted(c *Consumer, use Use) string {
	name := Short(use.Source, h.Now.Tool)
	switch {
	case use.Version == use.Old, use.Version == "":
		return ""
	case h.Excluded.Has(use.Source, use.Version):
		return fmt.Sprintf("%s %s is in exclude_versions", name, use.Version)
	case h.isUntested(c, use):
		return fmt.Sprintf("it requires %s %s, which the counterpart in --like does not have", name, use.Version)
	case use.Kind != Provider, use.Old == "":
		return ""
	case slices.ContainsFunc(h.blockedByLink(c), func(linked Use) bool { return linked.Source == use.Source }):
		return linkObstacle.Reason
	}
	if obstacle, loses := h.platformObstacle(use); loses {
		return obstacle.Reason
	}
	return ""
}

// isForcedDown reports whether a constraint downgrades a provider in a bare --upgrade, and the user has neither named nor
// excluded its version.
func (h holdFinder) isForcedDown(use Use) bool {
	isIntended := h.Upgrade.Sources[use.Source] != "" || h.Excluded.Has(use.Source, use.Old)
	isLower := use.Kind == Provider && isChange(use.Old, use.Version) && compareVersions(use.Version, use.Old) < 0
	return h.Upgrade.All && !isIntended && isLower && !use.Allows(use.Old)
}

// outermost returns the call in the workspace's own files that leads to a nested call. It returns any other call unchanged.
func outermost(call config.RemoteCall) config.RemoteCall {
	for call.Parent != nil {
		call = *call.Parent
	}
	return call
}
