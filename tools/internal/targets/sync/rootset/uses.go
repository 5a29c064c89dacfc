package rootset

import (
	"bytes"
	"os"
	"path"
	"slices"

	"github.com/bazel-contrib/bazel-gazelle/v2/rule"
	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// countUses returns how many calls may declare a root of each module, also through wrapper macros and in comprehensions.
func countUses(t *buildtree.Tree, findings *buildtree.Findings) map[*buildtree.Directory]int {
	macros := macroInspector{tree: t, wrappers: map[string]bool{}, findings: findings}
	used := map[*buildtree.Directory]int{}
	for _, d := range t.All {
		for _, call := range d.AllCalls() {
			if text := call.AttrString("module"); text != "" {
				if module, name := t.LookUp(d, text); module != nil && macros.declaresRoot(d, call, module, name) {
					used[module]++
				}
			}
		}
	}
	return used
}

// macroInspector decides which calls may declare roots.
type macroInspector struct {
	tree     *buildtree.Tree
	wrappers map[string]bool // by .bzl file: whether it may declare a root
	findings *buildtree.Findings
}

// inspection matches the names of rules that examine or package a module, and do not deploy it.
var inspection = lazyregexp.New(`(^|[._])(test|tests|docs?|\w*lint|fmt|format|validate|check|scan|package|publish|archive|tar|zip)$`)

// declaresRoot reports whether a call whose module attribute names a target may be a tf_root_module.
func (m macroInspector) declaresRoot(d *buildtree.Directory, call *build.Rule, module *buildtree.Directory, name string) bool {
	if call.Kind() == buildtree.RootKind || d.IsKind(call.Kind(), buildtree.RootKind) {
		return true
	}
	if name != module.ModuleName && !module.HasTarget(name) {
		return false
	}
	i := slices.IndexFunc(d.File.Loads, func(load *rule.Load) bool { return load.Has(loadedSymbol(call)) })
	if i < 0 || d.File.Loads[i].Name() == buildtree.DefsLabel(d.Config.ModuleToApparentName) {
		return false
	}
	if dir, file := d.SplitLabel(d.File.Loads[i].Name()); dir != "" {
		return m.mentionsRoots(path.Join(dir, file))
	}
	// A macro of another repository cannot be read. A second root for its state would be worse than none.
	if inspection.MatchString(call.Kind()) {
		return false
	}
	if module.Read != nil && module.IsRoot() && !module.Calls(buildtree.RootKind) {
		m.findings.Warn("%s in //%s may declare a root of %s, so sync adds none. If it does, add `# tf:alias_kind %[1]s %[4]s`; "+
			"otherwise write the %[4]s", call.Kind(), d.Pkg(), module.Path, buildtree.RootKind)
	}
	return true
}

// loadedSymbol returns the name that a load statement has to provide for a call: acme for acme.root().
func loadedSymbol(call *build.Rule) string {
	function := call.Call.X
	for {
		member, ok := function.(*build.DotExpr)
		if !ok {
			return build.FormatString(function)
		}
		function = member.X
	}
}

// mentionsRoots reports whether a .bzl file, or one of the workspace that it loads, refers to tf_root_module.
func (m macroInspector) mentionsRoots(name string) bool {
	if known, ok := m.wrappers[name]; ok {
		return known
	}
	m.wrappers[name] = false // ends a cycle
	text, err := os.ReadFile(m.tree.Abs(name))
	found := err != nil || bytes.Contains(text, []byte(buildtree.RootKind))
	if f, err := build.ParseBzl(name, text); err == nil && !found {
		found = slices.ContainsFunc(f.Stmt, func(statement build.Expr) bool {
			load, ok := statement.(*build.LoadStmt)
			if !ok {
				return false
			}
			dir, file := m.tree.Owner(name).SplitLabel(load.Module.Value)
			return dir != "" && m.mentionsRoots(path.Join(dir, file))
		})
	}
	m.wrappers[name] = found
	return found
}
