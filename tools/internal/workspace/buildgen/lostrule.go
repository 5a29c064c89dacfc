package buildgen

import (
	"context"
	"slices"

	"github.com/bazelbuild/bazel-gazelle/rule"

	"rules_tf_mirror/tools/internal/format/deployment/committed"
)

// lostRules finds the rules that environments without one have had. What Git cannot supply is no evidence.
type lostRules struct {
	head      *committed.Revision
	deletions map[string]deletion // by package
}

// deletion is the last commit that has changed a package's BUILD file. It is zero if there is none.
type deletion struct{ before, after *committed.Revision }

func (l lostRules) deletionIn(ctx context.Context, pkg string) deletion {
	d, isKnown := l.deletions[pkg]
	if !isKnown {
		if d.before, _ = l.head.Earlier(ctx, pkg, nil); d.before != nil {
			d.after, _ = d.before.Next(ctx)
		}
		l.deletions[pkg] = d
	}
	return d
}

// find returns the rule that a root has had in the last commit, or before its BUILD file was last changed. It is nil unless the root has
// lost nothing else: its files have stayed, and its configuration is the same. Otherwise it may be a new root in a moved one's place.
func (l lostRules) find(ctx context.Context, r *root) *rule.Rule {
	revision, lost := l.head, ruleIn(ctx, l.head, r)
	if lost == nil {
		d := l.deletionIn(ctx, r.pkg.path)
		isGone := func(name string) bool { return !d.after.Has(name) }
		if d.after == nil || !d.after.HasConfiguration(r.module.path) || slices.ContainsFunc(r.environment.OwnFiles, isGone) {
			return nil
		}
		revision, lost = d.before, ruleIn(ctx, d.before, r)
	}
	if isIntact, err := revision.IsIntact(ctx, r.module.path, r.module.path); !isIntact || err != nil {
		return nil
	}
	return lost
}

func ruleIn(ctx context.Context, revision *committed.Revision, r *root) *rule.Rule {
	text, _ := revision.BuildFile(ctx, r.pkg.path)
	file, err := rule.LoadData("BUILD.bazel", r.pkg.pkg(), text)
	if err != nil {
		return nil
	}
	if i := slices.IndexFunc(file.Rules, func(other *rule.Rule) bool { return other.Name() == r.name }); i >= 0 {
		return file.Rules[i]
	}
	return nil
}

// lostKeptRules returns the lost rule of each environment whose deleted rule may have kept a value, if that deletion is committed.
// One search of the history spares the many new roots of a first sync their own.
func (p past) lostKeptRules(ctx context.Context, roots []*root) map[*root]*rule.Rule {
	missing := slices.DeleteFunc(slices.Clone(roots), func(r *root) bool {
		return r.environment == nil || r.rule != nil || p.roots[r.label()] != nil
	})
	var packages []string
	for _, r := range missing {
		packages = append(packages, r.pkg.path)
	}
	hadKept, _ := p.revision.PackagesThatHad(ctx, "# keep", slices.Compact(packages))
	rules := map[*root]*rule.Rule{}
	for _, r := range missing {
		if hadKept[r.pkg.path] {
			rules[r] = p.findLostRule(r)
		}
	}
	return rules
}
