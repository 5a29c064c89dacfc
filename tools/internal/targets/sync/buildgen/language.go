package buildgen

import (
	"maps"
	"path"
	"slices"

	"github.com/bazel-contrib/bazel-gazelle/v2/language"
	"github.com/bazel-contrib/bazel-gazelle/v2/rule"

	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/targets/sync/moduledata"
	"rules_tf_mirror/tools/internal/targets/sync/rootset"
)

// terraform turns what the other steps have decided into rules, and merges them.
type terraform struct {
	tree       *buildtree.Tree
	roots      *rootset.Set
	data       moduledata.Data
	lockRules  map[*buildtree.Directory][]*rule.Rule
	usedGroups map[string]bool // labels in rules that are not updated
	findings   *buildtree.Findings
}

// loadsOf returns the load statement that the generated rules of a directory need.
func loadsOf(d *buildtree.Directory) []rule.LoadInfo {
	symbols := []string{buildtree.GlobKind, buildtree.ModuleKind, buildtree.LockKind, buildtree.RequirementsTestKind, buildtree.RootKind}
	return []rule.LoadInfo{{Name: buildtree.DefsLabel(d.Config.ModuleToApparentName), Symbols: symbols}}
}

// rulesOf returns the rules to write into the BUILD file of a directory, and the rules to delete from it.
func (t *terraform) rulesOf(d *buildtree.Directory) (result language.GenerateResult) {
	if d.ModuleName != "" && !d.IsCustom && len(d.ModuleRules) == 0 {
		result.Gen = append(result.Gen, t.moduleRule(d, d.ModuleName, nil))
	}
	for _, old := range d.ModuleRules {
		if d.IsValid() {
			result.Gen = append(result.Gen, t.moduleRule(d, old.Name(), old))
		}
	}
	result.Gen = append(result.Gen, t.roots.Rules(d)...)
	for _, name := range slices.Sorted(maps.Keys(t.data.Groups[d])) {
		r := rule.NewRule(buildtree.GroupKind, name)
		r.SetAttr("srcs", buildtree.List{Values: t.data.Groups[d][name]})
		r.SetAttr("visibility", buildtree.WorkspaceVisibility)
		result.Gen = append(result.Gen, r)
	}
	result.Gen = append(result.Gen, t.lockRules[d]...)
	for _, name := range slices.Sorted(maps.Keys(t.data.Includes[d])) { // last, so that they see the names of the other targets
		r := rule.NewRule(buildtree.GlobKind, name)
		r.SetAttr("include", buildtree.List{Values: t.data.Includes[d][name]})
		r.SetAttr("visibility", buildtree.WorkspaceVisibility)
		result.Gen = append(result.Gen, r)
	}
	result.Empty = t.staleRules(d)
	return result
}

// moduleRule returns a tf_module. A new one is written even for an invalid configuration, so that its checks fail.
func (t *terraform) moduleRule(d *buildtree.Directory, name string, old *rule.Rule) *rule.Rule {
	r := rule.NewRule(buildtree.ModuleKind, name)
	if old == nil && hasTests(d) {
		r.SetAttr("size", "small")
	}
	if d.File == nil || !d.File.HasDefaultVisibility() {
		r.SetAttr("visibility", buildtree.WorkspaceVisibility)
	}
	buildtree.SetList(r, old, "data", buildtree.List{Values: t.data.Of(d, old, t.roots.EnvironmentBackends(d)), Explicit: true})
	if !d.IsValid() {
		r.SetAttr("providers", buildtree.List{})
		return r
	}
	deps, testDeps := dependencies(t.tree, d, old)
	buildtree.SetList(r, old, "deps", buildtree.List{Values: deps})
	buildtree.SetList(r, old, "test_deps", buildtree.List{Values: testDeps})
	t.roots.SetModulePins(d, r, old)
	return r
}

// staleRules returns the rules to delete. Root modules are never among them: they may have state.
func (t *terraform) staleRules(d *buildtree.Directory) (stale []*rule.Rule) {
	for _, old := range d.StaleModules() {
		if i := slices.IndexFunc(t.roots.All, func(r *rootset.Root) bool { return r.Module != nil && r.Module.Directory == d }); i >= 0 {
			t.findings.Problem("%s has no configuration, but %s uses it. %s", d.Path, t.roots.All[i].Label(), emptiedAdvice(d))
		} else {
			stale = append(stale, rule.NewRule(buildtree.ModuleKind, old.Name()))
		}
	}
	mayBeUsed := func() bool { // by a module that is absent, or whose BUILD file cannot be parsed
		return len(t.tree.Absent) > 0 || slices.ContainsFunc(t.tree.All, func(d *buildtree.Directory) bool { return d.BrokenFile != "" })
	}
	for kind, wanted := range map[string]map[string][]string{buildtree.GroupKind: t.data.Groups[d], buildtree.GlobKind: t.data.Includes[d]} {
		for _, old := range d.RulesOf(kind) {
			if name := old.Name(); buildtree.IsGroup(name) && wanted[name] == nil && !t.usedGroups[path.Join(d.Path, name)] && !mayBeUsed() {
				stale = append(stale, rule.NewRule(kind, name))
			}
		}
	}
	return stale
}

// emptiedAdvice says what to do about the root of a directory that has lost its configuration.
func emptiedAdvice(d *buildtree.Directory) string {
	isNewModule := func(child *buildtree.Directory) bool { return child.ModuleName != "" && len(child.ModuleRules) == 0 }
	if i := slices.IndexFunc(d.Children, isNewModule); i >= 0 {
		return "If its files have moved, as to " + d.Children[i].Path + ", move its BUILD file there too, and any local state. " +
			"Otherwise restore them, or delete the target"
	}
	return "If its files have moved, move its BUILD file too. Otherwise restore a .tf file to destroy its resources, or delete the target"
}

// findUsedGroups returns the filegroups that will still be referred to although no module was found to read them.
func findUsedGroups(t *buildtree.Tree) map[string]bool {
	used := map[string]bool{}
	for _, d := range t.All {
		for _, r := range d.AllRules() {
			labels := append(buildtree.AttrStrings(r, "data"), buildtree.AttrStrings(r, "srcs")...)
			if d.IsValid() && d.IsWritable && slices.Contains(d.ModuleRules, r) || slices.Contains(d.StaleModules(), r) {
				labels = buildtree.KeptStrings(r, "data")
			}
			for _, text := range labels {
				if pkg, name := t.LookUp(d, text); pkg != nil && buildtree.IsGroup(name) {
					used[path.Join(pkg.Path, name)] = true
				}
			}
		}
	}
	return used
}
