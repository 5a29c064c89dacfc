package buildgen

import (
	"cmp"
	"maps"
	"path"
	"slices"

	"github.com/bazelbuild/bazel-gazelle/language"
	"github.com/bazelbuild/bazel-gazelle/rule"
)

const (
	languageName = "terraform"

	moduleKind           = "tf_module"
	rootKind             = "tf_root_module"
	lockKind             = "tf_providers_lock"
	requirementsTestKind = "tf_requirements_test"
	groupKind            = "filegroup"
	globKind             = "tf_glob"
)

// terraform is the Gazelle language. It turns what the other steps have decided into rules, and merges them.
type terraform struct {
	language.BaseLang
	tree       *tree
	roots      []*root
	packages   packageLister
	lockRules  map[*directory][]*rule.Rule
	usedGroups map[string]bool // labels in rules that are not updated
	findings   *Findings
}

var _ language.Language = (*terraform)(nil)

func (*terraform) Name() string { return languageName }

var kinds = map[string]rule.KindInfo{
	moduleKind:           merging("data", "deps", "providers", "remote_modules", "test_deps"),
	rootKind:             merging("providers", "remote_modules"),
	lockKind:             merging("mirror_json", "requirements"),
	requirementsTestKind: merging("requirements", "srcs"),
	groupKind:            merging("srcs"),
	globKind:             {MergeableAttrs: map[string]bool{"include": true}, NonEmptyAttrs: map[string]bool{"include": true}},
}

func merging(attributes ...string) rule.KindInfo {
	info := rule.KindInfo{MergeableAttrs: map[string]bool{}, NonEmptyAttrs: map[string]bool{"srcs": true}}
	for _, name := range attributes {
		info.MergeableAttrs[name] = true
	}
	return info
}

func (*terraform) Kinds() map[string]rule.KindInfo { return maps.Clone(kinds) }

func (*terraform) ApparentLoads(apparentName func(string) string) []rule.LoadInfo {
	symbols := []string{globKind, moduleKind, lockKind, requirementsTestKind, rootKind}
	return []rule.LoadInfo{{Name: defsLabel(apparentName), Symbols: symbols}}
}

func defsLabel(apparentName func(string) string) string {
	return "@" + cmp.Or(apparentName("rules_tf_mirror"), "rules_tf_mirror") + "//tf:defs.bzl"
}

func (t *terraform) GenerateRules(args language.GenerateArgs) (result language.GenerateResult) {
	d := t.tree.dirs[path.Clean(args.Rel)]
	if d.name != "" && !d.custom && len(d.rules) == 0 {
		result.Gen = append(result.Gen, t.moduleRule(d, d.name, nil))
	}
	for _, old := range d.rules {
		if d.isValid() {
			result.Gen = append(result.Gen, t.moduleRule(d, old.Name(), old))
		}
	}
	for _, root := range d.roots {
		if root.module.isValid() && root.target.IsValid() {
			r := rule.NewRule(rootKind, root.name)
			r.SetAttr("module", ":"+root.module.name) // not merged into an existing rule
			t.packages.setPackages(r, root.rule, root.module, root.target, t.packages.retained(root))
			result.Gen = append(result.Gen, r)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(d.groups)) {
		r := rule.NewRule(groupKind, name)
		r.SetAttr("srcs", list{values: d.groups[name]})
		r.SetAttr("visibility", workspaceVisibility)
		result.Gen = append(result.Gen, r)
	}
	result.Gen = append(result.Gen, t.lockRules[d]...)
	for _, name := range slices.Sorted(maps.Keys(d.includes)) { // last, so that they see the names of the other targets
		r := rule.NewRule(globKind, name)
		r.SetAttr("include", list{values: d.includes[name]})
		r.SetAttr("visibility", workspaceVisibility)
		result.Gen = append(result.Gen, r)
	}
	result.Empty, result.Imports = t.staleRules(d), make([]any, len(result.Gen))
	return result
}

var workspaceVisibility = []string{"//:__subpackages__"}

// moduleRule returns a tf_module. A new one is written even for an invalid configuration, so that its checks fail.
func (t *terraform) moduleRule(d *directory, name string, old *rule.Rule) *rule.Rule {
	r := rule.NewRule(moduleKind, name)
	if old == nil && d.hasTests() {
		r.SetAttr("size", "small")
	}
	if d.file == nil || !d.file.HasDefaultVisibility() {
		r.SetAttr("visibility", workspaceVisibility)
	}
	setList(r, old, "data", list{values: dataOf(t.tree, d, old), explicit: true})
	if !d.isValid() {
		r.SetAttr("providers", list{})
		return r
	}
	deps, testDeps := dependencies(t.tree, d, old)
	setList(r, old, "deps", list{values: deps})
	setList(r, old, "test_deps", list{values: testDeps})
	var retained []string
	if d.proxy != nil {
		retained = t.packages.retained(d.proxy)
	}
	t.packages.setPackages(r, old, d, d.target, retained)
	return r
}

// staleRules returns the rules to delete. Root modules are never among them: they may have state.
func (t *terraform) staleRules(d *directory) (stale []*rule.Rule) {
	for _, old := range d.staleModules() {
		if i := slices.IndexFunc(t.roots, func(r *root) bool { return r.module == d }); i >= 0 {
			t.findings.problem("%s has no configuration, but %s uses it. "+
				"Restore a .tf file to destroy its resources, or delete the target", d.path, t.roots[i].label())
		} else {
			stale = append(stale, rule.NewRule(moduleKind, old.Name()))
		}
	}
	for kind, wanted := range map[string]map[string][]string{groupKind: d.groups, globKind: d.includes} {
		for _, old := range d.rulesOf(kind) {
			if name := old.Name(); isGroup(name) && wanted[name] == nil && !t.usedGroups[path.Join(d.path, name)] {
				stale = append(stale, rule.NewRule(kind, name))
			}
		}
	}
	return stale
}

// findUsedGroups returns the filegroups that will still be referred to although no module was found to read them.
func findUsedGroups(t *tree) map[string]bool {
	used := map[string]bool{}
	for _, d := range t.all {
		for _, r := range d.allRules() {
			labels := append(attrStrings(r, "data"), attrStrings(r, "srcs")...)
			if d.isValid() && d.writable && slices.Contains(d.rules, r) || slices.Contains(d.staleModules(), r) {
				labels = keptStrings(r, "data")
			}
			for _, text := range labels {
				if pkg, name := t.lookUp(d, text); pkg != nil && isGroup(name) {
					used[path.Join(pkg.path, name)] = true
				}
			}
		}
	}
	return used
}
