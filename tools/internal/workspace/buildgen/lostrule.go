package buildgen

import (
	"context"
	"slices"
	"strings"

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

// lostRule is the rule that a root has had. It is zero if there was none.
type lostRule struct {
	rule     *rule.Rule
	isIntact bool // the module has the configuration that it had then; otherwise it may be a new one in a moved one's place
}

// find returns the rule that a root has had in the last commit, or before its BUILD file was last changed while its files stayed.
func (l lostRules) find(ctx context.Context, r *root) lostRule {
	revision, lost := l.head, ruleIn(ctx, l.head, r)
	if lost == nil {
		d := l.deletionIn(ctx, r.pkg.path)
		isGone := func(name string) bool { return !d.after.Has(name) }
		if d.after == nil || !d.after.HasConfiguration(r.module.path) || slices.ContainsFunc(r.environment.OwnFiles, isGone) {
			return lostRule{}
		}
		revision, lost = d.before, ruleIn(ctx, d.before, r)
	}
	if lost == nil {
		return lostRule{}
	}
	isIntact, err := revision.IsIntact(ctx, r.module.path, r.module.path)
	return lostRule{rule: lost, isIntact: isIntact && err == nil}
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
func (p past) lostKeptRules(ctx context.Context, roots []*root, findings *Findings) map[*root]*rule.Rule {
	missing := slices.DeleteFunc(slices.Clone(roots), func(r *root) bool {
		return r.environment == nil || r.rule != nil || p.roots[r.label()] != nil
	})
	var packages []string
	for _, r := range missing {
		packages = append(packages, r.pkg.path)
	}
	hadKept, err := p.revision.PackagesThatHad(ctx, "# keep", slices.Compact(packages))
	rules := map[*root]*rule.Rule{}
	var unchecked []string
	for _, r := range missing {
		if hadKept[r.pkg.path] {
			rules[r] = p.findLostRule(r).rule
		} else if p.revision.HasConfiguration(r.module.path) && len(p.byPackage[r.pkg.path]) == 0 {
			unchecked = append(unchecked, r.label())
		}
	}
	if len(unchecked) > 0 && (err != nil || p.revision.IsShallow(ctx)) {
		findings.warn("this clone lacks a part of the history, so sync cannot tell whether these new rules replace deleted ones that had "+
			"kept an earlier state address: %s. If one of them has moved before, delete its rule and run sync in a full clone",
			strings.Join(unchecked, ", "))
	}
	return rules
}
