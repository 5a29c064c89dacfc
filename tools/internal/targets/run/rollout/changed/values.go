package changed

import (
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/lock/affected/changeset"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/support/xslices"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
)

// valuesOf returns the variable and backend files of a root.
func (c *Change) valuesOf(g *graph.Graph, root *graph.Rule) (files []string) {
	names, _ := g.Files(slices.Concat(root.Attribute("var_files").List, root.Attribute("backend_files").List))
	files = xslices.Map(names, c.Path)
	if module := g.Module(root); module != nil {
		dir, _ := c.directory(g, module)
		files = append(files, c.flagFiles(dir, root)...)
	}
	return files
}

// flagFiles returns the files that TF_CLI_ARGS* may name, in the shell or in a root's env.
func (c *Change) flagFiles(dir string, root *graph.Rule) (files []string) {
	var own process.Env
	for _, entry := range root.Attribute("env").Dict {
		own = append(own, entry.Key+"="+entry.Value)
	}
	caller, err := filepath.EvalSymlinks(c.Caller)
	if err != nil || c.Caller == "" {
		caller = c.Workspace
	}
	for _, name := range slices.Concat(tfcli.FlagFiles(process.Env(c.options.Inputs.Environ).Get), tfcli.FlagFiles(own.Get)) {
		files = append(files, filepath.ToSlash(fsutil.Absolute(dir, name)), filepath.ToSlash(fsutil.Absolute(caller, name)))
	}
	return files
}

// allValues returns the variable and backend files of the roots in a graph, also of those that match no pattern.
func (c *Change) allValues(g *graph.Graph) map[string]bool {
	files := map[string]bool{}
	for label, rule := range g.Rules {
		if rule.IsRoot() && label == rule.Label {
			for _, file := range c.valuesOf(g, rule) {
				files[file] = true
			}
		}
	}
	return files
}

// isForeign reports whether a file has the values of some root, and so counts only for those that name it.
func (c *Change) isForeign(file string) bool {
	return c.values[file] && !c.isAutoLoaded(file)
}

// withinModules returns a changed file at or below paths, for a root with modules in dirs. It passes over what belongs to
// other roots, unless the configuration mentions its name.
func (c *Change) withinModules(paths, dirs []string) string {
	return c.WithinExcept(func(file string) bool {
		if _, concernsRoots := c.edits[file]; concernsRoots {
			return true
		}
		return c.isForeign(file) && !slices.ContainsFunc(dirs, func(dir string) bool { return c.mentions(dir, path.Base(file)) })
	}, paths...)
}

// mentions reports whether the configuration in a directory has a text outside comment lines.
func (c *Change) mentions(dir, text string) bool {
	for _, name := range fsutil.Names(dir) {
		if !filekind.IsConfiguration(name, c.options.Tool) {
			continue
		}
		for line := range strings.Lines(changeset.ReadText(path.Join(dir, name))) {
			code := strings.TrimSpace(line)
			if strings.Contains(code, text) && !strings.HasPrefix(code, "#") && !strings.HasPrefix(code, "//") {
				return true
			}
		}
	}
	return false
}

// UnusedValues returns the changed variable and backend files that no root of a graph uses, relative to the workspace.
func (c *Change) UnusedValues(g *graph.Graph) (names []string) {
	candidates := slices.DeleteFunc(slices.Clone(changeset.Below(c.Changed, c.Workspace)), func(file string) bool {
		return !environment.HoldsValues(fsutil.Relative(c.Workspace, file)) || !changeset.IsFile(file) || c.isAutoLoaded(file)
	})
	if len(candidates) == 0 {
		return nil
	}
	used := map[string]bool{}
	for file := range c.allValues(g) {
		used[file] = true
		used[c.Within(file)] = true // the target of a link
	}
	for _, file := range candidates {
		if !used[file] {
			names = append(names, fsutil.Relative(c.Workspace, file))
		}
	}
	return names
}

// isAutoLoaded reports whether a file has such a name, and stands beside a configuration. dev/terraform.tfvars does not.
func (c *Change) isAutoLoaded(file string) bool {
	if !filekind.IsAutoLoaded(path.Base(file)) {
		return false
	}
	return slices.ContainsFunc(fsutil.Names(path.Dir(file)), func(name string) bool {
		return filekind.IsConfiguration(name, c.options.Tool) || filekind.IsTest(name, c.options.Tool)
	})
}
