// Package changed selects the root modules whose plans may differ from those at a git revision. When in doubt it selects.
package changed

import (
	"cmp"
	"context"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
)

// Change is what has happened in a workspace since a revision.
type Change struct {
	*diff
	workspace string
	options   config.Options
	pins      pins
	versions  versions
	shrunk    map[string]string // by a package's directory, a change that may have removed files from its globs

	edits map[string]buildEdit // by file, of the BUILD files that have changed in their roots and pins alone

	// Caller is the working directory, to which files in TF_CLI_ARGS* may be relative. Empty: the workspace.
	Caller string

	// Caches.

	loader      *config.Loader
	queried     map[string]*graph.Graph // of the revision, by the patterns
	definitions map[string]string       // by a package's directory
	loads       map[string][]string     // by file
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
	c = &Change{
		workspace: filepath.ToSlash(o.Base), options: o, shrunk: map[string]string{},
		definitions: map[string]string{}, loads: map[string][]string{}, queried: map[string]*graph.Graph{},
	}
	if o.Remote != nil {
		o.Remote = c.atRecordedVersion(o.Remote)
	}
	c.loader = config.NewLoader(o)
	if c.diff, err = readDiff(ctx, c.workspace, revision); err != nil {
		return nil, cmp.Or(checkBranch(ctx, c.workspace, revision), err)
	}
	c.compareVersionsFiles(ctx)
	c.findShrunkPackages()
	c.compareBuildFiles(ctx)
	c.comparePins(ctx)
	return c, nil
}

func (c *Change) path(name string) string { return path.Join(c.workspace, name) }

// describe turns a changed file into a reason. No file is no reason.
func (c *Change) describe(file string) string {
	if file == "" {
		return ""
	}
	verb := cmp.Or(map[string]string{added: "was added", deleted: "was deleted"}[c.status[file]], "changed")
	return fsutil.Relative(c.workspace, file) + " " + verb
}

// Select returns the affected roots, each with the first reason that was found. Dependents of affected roots are affected.
func (c *Change) Select(g *graph.Graph) map[string]string {
	selected, own := map[string]string{}, map[string]string{}
	if len(c.changed)+len(c.stray)+len(c.versions.changed) == 0 {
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
	if c.pins.all != "" {
		return c.pins.all
	}
	own := c.valuesOf(g, root)
	file := cmp.Or(c.within(own...), c.rootDefinition(root.Label))
	var dirs []string
	sources := map[string]bool{}        // of its modules, which have the variable files of all their roots
	opaque := hasExternalInput(g, root) // a part of the configuration may not be in the checkout
	built := inputsOfOtherRules(g, root)
	g.Walk([]string{root.Label}, func(label string, rule *graph.Rule) bool {
		pkg := c.path(graph.Package(label))
		switch {
		case file != "", rule != root && rule.IsRoot():
			return false
		case isSynced(rule, "tf_glob_files", "tf_glob") && !built[label]: // a plan reads the checkout; configurationReason has the patterns
			return false
		case graph.IsExternal(label):
		case rule == nil && sources[label] && c.isForeign(c.path(graph.Path(label))):
		case rule == nil:
			file = cmp.Or(c.within(c.path(graph.Path(label))), c.sharedDefinition(pkg))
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
		return c.describe(file)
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
	return c.path(dir), generated
}
