// Package changed selects the root modules whose plans may differ from those at a git revision. When in doubt it selects.
package changed

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/lock/affected/changeset"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
)

// Change is what has happened in a workspace since a revision.
type Change struct {
	*changeset.Set
	options config.Options
	shrunk  map[string]string // by a package's directory, a change that may have removed files from its globs

	edits map[string]buildEdit // by file, of the BUILD files that have changed in their roots and pins alone

	// Caller is the working directory, to which files in TF_CLI_ARGS* may be relative. Empty: the workspace.
	Caller string

	// Caches.

	loader      *config.Loader
	queried     map[string]*graph.Graph // of the revision, by the patterns
	definitions map[string]string       // by a package's directory
	values      map[string]bool         // the variable and backend files of all roots
}

// Since compares a workspace with a revision. The options name the tool and what is known of remote modules.
func Since(ctx context.Context, workspace, revision string, o config.Options) (c *Change, err error) {
	if o.Base, err = filepath.EvalSymlinks(workspace); err != nil {
		return nil, err
	}
	o.Paths = true
	o.Records = true
	o.Install = config.InstallNothing
	commit, err := MergeBase(ctx, o.Base, revision)
	if err != nil {
		return nil, cmp.Or(checkBranch(ctx, o.Base, revision), err)
	}
	c = &Change{options: o, shrunk: map[string]string{}, definitions: map[string]string{}, queried: map[string]*graph.Graph{}}
	if c.Set, err = changeset.Since(ctx, o.Base, commit, o.Tool); err != nil {
		return nil, err
	}
	if o.Remote != nil {
		o.Remote = c.atRecordedVersion(o.Remote)
	}
	c.loader = config.NewLoader(o)
	c.findShrunkPackages()
	c.compareBuildFiles(ctx)
	return c, nil
}

// Select returns the affected roots, each with the first reason that was found. Dependents of affected roots are affected.
func (c *Change) Select(g *graph.Graph) map[string]string {
	selected, own := map[string]string{}, map[string]string{}
	if c.IsEmpty() && len(c.Stray) == 0 {
		return selected
	}
	c.values = c.allValues(g)
	for _, root := range g.Roots {
		g.Walk([]string{root}, func(label string, rule *graph.Rule) bool {
			if selected[root] == "" && rule.IsRoot() {
				if _, known := own[label]; !known {
					own[label] = c.reason(g, rule)
				}
				if own[label] != "" && label == root {
					selected[root] = own[label]
				} else if own[label] != "" {
					selected[root] = "depends on " + label
				}
			}
			return selected[root] == ""
		})
	}
	return selected
}

// hasExternalInput reports whether another repository may supply a part of a root's configuration. The tools of checks and
// built providers supply none.
func hasExternalInput(g *graph.Graph, root *graph.Rule) (found bool) {
	g.Walk(root.Inputs, func(label string, rule *graph.Rule) bool {
		found = found || graph.IsForeign(label)
		return rule != nil && !rule.IsRoot() && rule.Kind != "tf_check" && rule.Kind != "tf_provider"
	})
	return found
}

// reason says why a root is affected, disregarding the roots before it.
func (c *Change) reason(g *graph.Graph, root *graph.Rule) string {
	if c.All != "" {
		return c.All
	}
	own := c.valuesOf(g, root)
	file := cmp.Or(c.Within(own...), c.rootDefinition(root.Label))
	var dirs []string
	sources := map[string]bool{}        // of its modules, which have the variable files of all their roots
	opaque := hasExternalInput(g, root) // a part of the configuration may not be in the checkout
	built := inputsOfOtherRules(g, root)
	g.Walk([]string{root.Label}, func(label string, rule *graph.Rule) bool {
		pkg := c.Path(graph.Package(label))
		switch {
		case file != "", rule != root && rule.IsRoot():
			return false
		case isSynced(rule, "tf_glob_files", "tf_glob") && !built[label]: // a plan reads the checkout; configurationReason has the patterns
			return false
		case graph.IsExternal(label):
		case rule == nil && sources[label] && c.isForeign(c.Path(graph.Path(label))):
		case rule == nil:
			file = cmp.Or(c.Within(c.Path(graph.Path(label))), c.sharedDefinition(pkg))
		case isSynced(rule, "filegroup", "tf_data") && !built[label]: // a list, which cannot lose a file unnoticed
			file = c.sharedDefinition(pkg)
		default:
			file = cmp.Or(c.sharedDefinition(pkg), c.shrunk[pkg])
			if rule.Kind == graph.ModuleKind {
				for _, source := range rule.Attribute("srcs").List {
					sources[source] = !slices.Contains(rule.Attribute("data").List, source)
				}
				dir, generated := c.directory(g, rule)
				dirs, opaque = append(dirs, dir), opaque || generated
			}
		}
		return true
	})
	if file = cmp.Or(file, c.withinModules(dirs, dirs)); file != "" {
		return c.Describe(file)
	}
	return cmp.Or(c.configurationReason(g, root, dirs, opaque), c.libraryReason(g, root))
}

// inputsOfOtherRules returns the targets that a root depends on other than as a part of a module, such as the srcs of a genrule.
func inputsOfOtherRules(g *graph.Graph, root *graph.Rule) map[string]bool {
	inputs := map[string]bool{}
	g.Walk([]string{root.Label}, func(_ string, rule *graph.Rule) bool {
		if rule == nil || rule != root && rule.IsRoot() {
			return false
		}
		for _, label := range rule.Inputs {
			inputs[label] = inputs[label] || rule.Kind != graph.ModuleKind
		}
		return true
	})
	return inputs
}

// isSynced reports whether a rule, which may be nil, has a kind and one of the names that sync owns for it.
func isSynced(rule *graph.Rule, kind, prefix string) bool {
	if rule == nil || rule.Kind != kind {
		return false
	}
	name := bazellabel.Name(rule.Label)
	return name == prefix || strings.HasPrefix(name, prefix+".")
}

// directory returns where a module's configuration is, and whether a rule generates some of it.
func (c *Change) directory(g *graph.Graph, module *graph.Rule) (dir string, generated bool) {
	dir, generated = g.Directory(module, c.options.Tool)
	return c.Path(dir), generated
}
