package buildgen

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	"github.com/bazelbuild/bazel-gazelle/rule"

	"rules_tf_mirror/tools/internal/format/deployment/committed"
	"rules_tf_mirror/tools/internal/support/textfile"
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
// pkg is the path of its package in the last commit.
func (l lostRules) find(ctx context.Context, r *root, pkg string) lostRule {
	module := relocate(r.module.path, r.pkg.path, pkg)
	revision, lost := l.head, ruleIn(ctx, l.head, pkg, r)
	if lost == nil {
		d := l.deletionIn(ctx, pkg)
		isGone := func(name string) bool { return !d.after.Has(relocate(name, r.pkg.path, pkg)) }
		if d.after == nil || !d.after.HasConfiguration(module) || slices.ContainsFunc(r.environment.OwnFiles, isGone) {
			return lostRule{}
		}
		revision, lost = d.before, ruleIn(ctx, d.before, pkg, r)
	}
	if lost == nil {
		return lostRule{}
	}
	isIntact, err := revision.IsIntact(ctx, module, r.module.path)
	return lostRule{rule: lost, isIntact: isIntact && err == nil}
}

// relocate returns the path that a name would have if a directory had another path.
func relocate(name, dir, other string) string {
	if rest, isBelow := strings.CutPrefix(name+"/", dir+"/"); isBelow {
		return path.Join(other, rest)
	}
	return name
}

func ruleIn(ctx context.Context, revision *committed.Revision, pkg string, r *root) *rule.Rule {
	text, _ := revision.BuildFile(ctx, pkg)
	file, err := rule.LoadData("BUILD.bazel", r.pkg.pkg(), text)
	if err != nil {
		return nil
	}
	if i := slices.IndexFunc(file.Rules, func(other *rule.Rule) bool { return other.Name() == r.name }); i >= 0 {
		return file.Rules[i]
	}
	return nil
}

// movedWithoutRules returns the former path of a root's package, if the last commit has the same files there, but no root.
func (p past) movedWithoutRules(ctx context.Context, r *root, t *tree) (pkg string, isMoved bool) {
	pkg = p.moves.Former(r.pkg.path)
	if !p.intact[r.pkg.path] || len(p.byPackage[pkg]) > 0 {
		return "", false
	}
	for _, name := range r.environment.OwnFiles {
		former := relocate(name, r.pkg.path, pkg)
		before, _ := p.revision.Read(ctx, []string{former})
		if now, _ := textfile.Read(t.abs(name)); significant(now) != significant(before[former]) {
			return "", false
		}
	}
	return pkg, true
}

// lostKeptRules returns the lost rule of each environment that may have to keep a value of it, if its deletion is committed.
// One search of the history spares the many new roots of a first sync their own.
func (p past) lostKeptRules(ctx context.Context, roots []*root, t *tree, findings *Findings) map[*root]lostRule {
	missing := slices.DeleteFunc(slices.Clone(roots), func(r *root) bool {
		return r.environment == nil || r.rule != nil || p.roots[r.label()] != nil
	})
	var packages []string
	for _, r := range missing {
		packages = append(packages, r.pkg.path)
	}
	hadKept, err := p.revision.PackagesThatHad(ctx, "# keep", slices.Compact(packages))
	rules := map[*root]lostRule{}
	var unchecked []string
	for _, r := range missing {
		former, isMoved := p.movedWithoutRules(ctx, r, t)
		if isMoved || hadKept[r.pkg.path] {
			rules[r] = p.findLostRule(r, cmp.Or(former, r.pkg.path))
		}
		hasOnlyFiles := isMoved || p.revision.HasConfiguration(r.module.path) && len(p.byPackage[r.pkg.path]) == 0
		if hasOnlyFiles && rules[r].rule == nil {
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
