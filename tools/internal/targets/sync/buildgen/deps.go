package buildgen

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/bazel-contrib/bazel-gazelle/v2/rule"

	"rules_tf_mirror/tools/internal/lock/buildtree"
)

// dependencies returns deps and test_deps. old is the existing rule or nil.
func dependencies(t *buildtree.Tree, d *buildtree.Directory, old *rule.Rule) (deps, testDeps []string) {
	written := map[string]string{} // the user's choice among the targets of a package
	surviving := func(attribute string) (labels []string) {
		for _, text := range buildtree.AttrStrings(old, attribute) {
			target, name := t.LookUp(d, text)
			if target == nil && strings.HasPrefix(text, "@") || target != nil && target.HasTarget(name) && !target.Manages(name) {
				labels = append(labels, text)
			}
			if target != nil && target.HasTarget(name) {
				written[target.Path] = text
			}
		}
		return labels
	}
	deps, testDeps = surviving("deps"), surviving("test_deps")
	for _, call := range t.OwnCalls(d) { // calls in tests come last
		l, ok := t.ModuleLabel(d, call.Dir)
		switch text := cmp.Or(written[call.Dir], l.String()); {
		case !ok:
		case !call.InTest():
			deps = append(deps, text)
		case !slices.Contains(deps, text):
			testDeps = append(testDeps, text)
		}
	}
	return deps, testDeps
}

func hasTests(d *buildtree.Directory) bool {
	isTests := func(child *buildtree.Directory) bool { return path.Base(child.Path) == "tests" && child.HasTestFiles }
	return d.HasTestFiles || slices.ContainsFunc(d.Children, isTests)
}
