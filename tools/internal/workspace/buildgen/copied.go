package buildgen

import (
	"slices"

	"github.com/bazelbuild/bazel-gazelle/rule"

	"rules_tf_mirror/tools/internal/format/deployment"
	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/format/tfcli"
)

// copyEvidence is what tells a copied root from a moved one.
type copyEvidence struct {
	isMoved     bool // as in displacement
	isNew       bool // the last commit lacks it
	isLocal     bool // its state is a file, so that a copy has another address
	hasTwin     bool // another root has the displaced values
	sharesState bool // with that root
}

func (c copyEvidence) isCopy() bool {
	if c.isMoved || !c.hasTwin {
		return false
	}
	return c.sharesState || c.isNew || c.isLocal
}

func (d displacement) evidence(settled []*root, p past, e evaluator) copyEvidence {
	c := copyEvidence{isMoved: d.isMoved, isNew: p.revision != nil && p.roots[d.label()] == nil}
	if d.rule == nil || d.isMoved {
		return c
	}
	own := e.stateWith(d.root, d.rule)
	c.isLocal = own.Type == tfcli.Local
	for _, other := range settled {
		if d.isWrittenIn(other.rule) {
			c.hasTwin = true
			c.sharesState = c.sharesState || !own.Outline().Differs(e.stateWith(other, other.rule).Outline())
		}
	}
	return c
}

// copiesRootWithoutRule reports whether the displaced values belong to a root that has lost nothing but its rule.
func (d displacement) copiesRootWithoutRule(roots []*root, displaced []displacement, p past) bool {
	if d.rule == nil || d.isMoved || p.revision == nil {
		return false
	}
	return slices.ContainsFunc(roots, func(other *root) bool {
		if other.rule != nil || other.environment == nil {
			return false
		}
		values := other.environment.Settings()
		if i := slices.IndexFunc(displaced, func(o displacement) bool { return o.root == other }); i >= 0 {
			values = slices.Concat(displaced[i].settings, values)
		}
		lacks := func(s environment.Setting) bool {
			return !slices.ContainsFunc(values, func(value environment.Setting) bool { return value.String() == s.String() })
		}
		return !slices.ContainsFunc(d.settings, lacks) && p.findLostRule(other, other.pkg.path).isIntact
	})
}

// isWrittenIn reports whether a rule, which may be nil, has all the displaced values.
func (d displacement) isWrittenIn(written *rule.Rule) bool {
	lacks := func(s environment.Setting) bool {
		return !slices.Equal(findSetting(d.pkg, written, s).values, s.Values)
	}
	return !slices.ContainsFunc(d.settings, lacks)
}

// isMarkedFor reports whether a rule's comments on all the displaced settings name a root.
func (d displacement) isMarkedFor(written *rule.Rule, r *root) bool {
	namesAnother := func(s environment.Setting) bool { return findSetting(d.pkg, written, s).movedRoot() != r.label() }
	return !slices.ContainsFunc(d.settings, namesAnother)
}

// isKeptBy reports whether an earlier sync has kept the displaced values for another root.
func (d displacement) isKeptBy(other *root) bool {
	return d.isMarkedFor(other.rule, other) && d.isWrittenIn(other.rule)
}

// copiesKeeper reports whether the comments on the displaced values name another root, which still keeps them.
func (d displacement) copiesKeeper(settled []*root) bool {
	return slices.ContainsFunc(settled, func(other *root) bool { return d.isMarkedFor(d.rule, other) && d.isKeptBy(other) })
}

// rivalAmong returns one of the roots that have arrived since the last commit whose rule has the displaced values too, or nil.
func (d displacement) rivalAmong(arrived []displacement) *root {
	if d.rule == nil || d.isMoved {
		return nil
	}
	for _, other := range arrived {
		source := other.rule
		if source == nil {
			source = other.former.rule
		}
		if other.root != d.root && other.name == d.name && d.isWrittenIn(source) {
			return other.root
		}
	}
	return nil
}

// ownerOfRecalled returns the root that has moved on with the values of a deleted rule, if another module has taken its place.
func (d displacement) ownerOfRecalled(lost lostRule, settled []*root, e evaluator) *root {
	if lost.rule == nil || lost.isIntact {
		return nil
	}
	own := e.stateWith(d.root, lost.rule)
	for _, other := range settled {
		if other.name != d.name || !d.isKeptBy(other) {
			continue
		}
		if own.Type == tfcli.Local || !own.Outline().Differs(e.stateWith(other, other.rule).Outline()) {
			return other
		}
	}
	return nil
}

// stateWith returns the state that a rule gives a root, whatever its directive says.
func (e evaluator) stateWith(r *root, written *rule.Rule) deployment.State {
	return e.evaluate(&root{pkg: r.pkg, name: r.name, rule: written, module: r.module}).State
}
