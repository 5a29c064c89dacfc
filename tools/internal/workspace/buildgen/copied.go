package buildgen

import (
	"cmp"
	"slices"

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
	asWritten := func(r *root) deployment.State {
		return e.evaluate(&root{pkg: r.pkg, name: r.name, rule: r.rule, module: r.module}).State
	}
	own := asWritten(d.root)
	c.isLocal = own.Type == tfcli.Local
	for _, other := range settled {
		differs := func(s environment.Setting) bool {
			return !slices.Equal(findSetting(d.pkg, other.rule, s).values, s.Values)
		}
		if !slices.ContainsFunc(d.settings, differs) {
			c.hasTwin = true
			c.sharesState = c.sharesState || !own.Outline().Differs(asWritten(other).Outline())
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

// movedTwin returns one of the moved roots whose rule has the displaced values too, or nil.
func (d displacement) movedTwin(moved []displacement) *displacement {
	if d.rule == nil || d.isMoved {
		return nil
	}
	for _, other := range moved {
		lacks := func(s environment.Setting) bool {
			return !slices.Equal(findSetting(d.pkg, cmp.Or(other.rule, other.former.rule), s).values, s.Values)
		}
		if other.name == d.name && !slices.ContainsFunc(d.settings, lacks) {
			return &other
		}
	}
	return nil
}

// ownerOfRecalled returns the root that has moved on with the values of a deleted rule, if another module has taken its place.
func (d displacement) ownerOfRecalled(lost lostRule, settled []*root) *root {
	if lost.rule == nil || lost.isIntact {
		return nil
	}
	for _, other := range settled {
		lacks := func(s environment.Setting) bool {
			written := findSetting(d.pkg, other.rule, s)
			return written.movedRoot() != other.label() || !slices.Equal(written.values, s.Values)
		}
		if other.name == d.name && !slices.ContainsFunc(d.settings, lacks) {
			return other
		}
	}
	return nil
}
