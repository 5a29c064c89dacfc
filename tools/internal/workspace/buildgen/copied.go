package buildgen

import (
	"context"
	"slices"

	"github.com/bazelbuild/bazel-gazelle/rule"

	"rules_tf_mirror/tools/internal/format/deployment"
	"rules_tf_mirror/tools/internal/format/deployment/committed"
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
		if other.rule == nil && d.hasValuesOf(other) && p.revision != nil && p.hasLostOnlyRule(other) {
			return copyEvidence{hasTwin: true, sharesState: true}
		}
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

// hasValuesOf reports whether the directive gives the displaced values to another root.
func (d displacement) hasValuesOf(other *root) bool {
	if other.environment == nil {
		return false
	}
	lacks := func(s environment.Setting) bool {
		return !slices.ContainsFunc(other.environment.Settings(), func(given environment.Setting) bool { return given.String() == s.String() })
	}
	return !slices.ContainsFunc(d.settings, lacks)
}

// lostOnlyRule reports whether a root without a rule has had one, in the last commit or before its BUILD file was last changed, and still
// has the configuration of that time. Such a root has not moved away. What Git cannot supply is no evidence.
func lostOnlyRule(ctx context.Context, head *committed.Revision, r *root) bool {
	hasRule := func(revision *committed.Revision) bool {
		text, _ := revision.BuildFile(ctx, r.pkg.path)
		file, err := rule.LoadData("BUILD.bazel", r.pkg.pkg(), text)
		return err == nil && slices.ContainsFunc(file.Rules, func(other *rule.Rule) bool { return other.Name() == r.name })
	}
	revision := head
	if !hasRule(head) {
		if revision, _ = head.Earlier(ctx, r.pkg.path, nil); revision == nil || !hasRule(revision) {
			return false
		}
	}
	isIntact, err := revision.IsIntact(ctx, r.module.path, r.module.path)
	return isIntact && err == nil
}
