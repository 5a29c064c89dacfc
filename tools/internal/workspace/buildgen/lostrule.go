package buildgen

import (
	"context"
	"slices"

	"github.com/bazelbuild/bazel-gazelle/rule"

	"rules_tf_mirror/tools/internal/format/deployment/committed"
)

// lostRule returns the rule that a root without one has had, in the last commit or before its BUILD file was last changed. It is nil
// unless the root still has the configuration of that time, and so has not moved away. What Git cannot supply is no evidence.
func lostRule(ctx context.Context, head *committed.Revision, r *root) *rule.Rule {
	ruleIn := func(revision *committed.Revision) *rule.Rule {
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
	revision, lost := head, ruleIn(head)
	if lost == nil {
		if revision, _ = head.Earlier(ctx, r.pkg.path, nil); revision == nil {
			return nil
		}
		lost = ruleIn(revision)
	}
	if isIntact, err := revision.IsIntact(ctx, r.module.path, r.module.path); !isIntact || err != nil {
		return nil
	}
	return lost
}

// lostKeptRules returns the lostRule of each environment whose deleted rule may have kept a value, if that deletion is committed.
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
			rules[r] = lostRule(ctx, p.revision, r)
		}
	}
	return rules
}
