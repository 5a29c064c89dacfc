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

// SelectsAllOf reports whether --root selects every root module that a consumer stands for.
func (p *Plan) SelectsAllOf(c *Consumer) bool {
	if c.IsRoot {
		return p.Upgrade.covers(c)
	}
	return p.Upgrade.selectsWhole(c)
}

// Objection is a reason for which an upgrade would have been held back, had the configuration not required it.
type Objection struct {
	Source string // of the provider, or the package that the consumer's own module block calls; empty if the cause is not known
	Reason string
	Err    error // if something has failed

	IsOfCall bool // so only an edit of that module block can have caused it
}

// Objections returns those to what a verified plan gives a consumer. It takes any change for the result of an edit.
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
		if o.Err != nil || o.Reason != "" {
			all = append(all, o)
		}
	}
	return all
}

// whyUnwanted says why an ordinary upgrade would not give a use its new version, or returns "".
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
	case h.Upgrade.All && h.isForcedDown(use):
		return fmt.Sprintf("it would downgrade %s from %s to %s. To upgrade the module anyway, name it in --upgrade", name, use.Old, use.Version)
	}
	if obstacle, loses := h.platformObstacle(use); loses {
		return obstacle.Reason
	}
	return ""
}

// isForcedDown reports whether a constraint downgrades a provider whose version the user has neither named nor excluded.
func (h holdFinder) isForcedDown(use Use) bool {
	isIntended := h.Upgrade.Sources[use.Source] != "" || h.Excluded.Has(use.Source, use.Old)
	return !isIntended && compareVersions(use.Version, use.Old) < 0 && !use.Allows(use.Old)
}

// outermost returns the workspace's own call that leads to a call.
func outermost(call config.RemoteCall) config.RemoteCall {
	for call.Parent != nil {
		call = *call.Parent
	}
	return call
}
