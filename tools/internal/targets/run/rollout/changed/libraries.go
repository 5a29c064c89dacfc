package changed

import (
	"cmp"
	"slices"
	"strings"

	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/lock/affected/changeset"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
)

// libraryReason says why a change of another language's dependencies may affect a root.
func (c *Change) libraryReason(g *graph.Graph, root *graph.Rule) string {
	if c.Libraries == "" {
		return ""
	}
	if input := cmp.Or(g.BuiltInput(root), c.loadedFromLibrary(g, root)); input != "" {
		return c.Libraries + ", and the root uses " + input
	}
	return ""
}

// loadedFromLibrary returns a .bzl file of a declared repository that the packages of a root load. It may supply values of attributes.
func (c *Change) loadedFromLibrary(g *graph.Graph, root *graph.Rule) string {
	var files []string
	g.Walk([]string{root.Label}, func(label string, rule *graph.Rule) bool {
		isOwn := rule != nil && (rule == root || !rule.IsRoot()) && rule.Kind != "tf_check"
		if isOwn {
			files = append(files, changeset.BuildFiles(c.Path(graph.Package(label)))...)
		}
		return isOwn
	})
	slices.Sort(files)
	for _, file := range c.Loaded(slices.Compact(files)...) {
		for _, statement := range changeset.ParseStarlark(file, changeset.ReadText(file)).Stmt {
			if load, ok := statement.(*build.LoadStmt); ok && c.isLibraryLoad(load.Module.Value) {
				return load.Module.Value
			}
		}
	}
	return ""
}

func (c *Change) isLibraryLoad(label string) bool {
	return c.IsDeclaredRepository(label) && !strings.HasSuffix(label, "//tf:defs.bzl")
}
