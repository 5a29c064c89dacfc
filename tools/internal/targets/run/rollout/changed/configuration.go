package changed

import (
	"cmp"
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/config/fileref"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
)

// configurationReason looks for what Bazel's graph lacks: providers, remote modules and undeclared files elsewhere.
func (c *Change) configurationReason(g *graph.Graph, root *graph.Rule, dirs []string, opaque bool) string {
	var unreadable string
	if !c.IsEmpty() {
		unreadable = "its configuration cannot be analyzed, so any change may affect it"
	}
	module := g.Module(root)
	if module == nil {
		return unreadable
	}
	dir, _ := c.directory(g, module)
	o := c.options
	o.Inputs.Arguments = c.variables(g, root)
	env := root.Attribute("env").Dict
	for _, entry := range env {
		o.Inputs.Environ = append(slices.Clip(o.Inputs.Environ), entry.Key+"="+entry.Value)
	}
	c.loader.Inputs = o.Inputs
	uses, err := c.loader.Read(filepath.FromSlash(dir))
	if err != nil {
		return unreadable
	}
	for _, call := range uses.Local {
		dirs = append(dirs, c.Path(call.Dir))
	}
	slices.Sort(dirs)
	dirs = slices.Compact(dirs)
	arguments := slices.Clone(o.Inputs.Arguments)
	for _, entry := range env {
		arguments = append(arguments, config.Argument{Assignment: entry.Key + "=" + entry.Value})
	}
	for _, file := range c.flagFiles(dir, root) {
		arguments = append(arguments, config.Argument{File: file})
	}
	for _, p := range uses.Paths {
		if slices.Contains(c.Stray, c.Path(p.Name)) {
			return p.Name + " was added"
		}
	}
	mentioned := slices.Concat(dirs, c.loader.MentionedPaths(uses, dir, dirs, arguments))
	partial := opaque || len(uses.MissingLocal)+len(uses.MissingRemote) > 0
	return cmp.Or(c.Describe(c.withinModules(mentioned, dirs)), c.Describe(c.read(uses.Paths)), c.pinReason(root, dir, uses, partial))
}

// read returns a changed file that an expression may read.
func (c *Change) read(paths []fileref.Path) string {
	for _, p := range paths {
		if p.Glob != "" {
			for file := range c.Matching(p) {
				return file
			}
		} else if file := c.Within(c.Path(p.Name)); file != "" && !p.IsPrefix {
			return file
		}
	}
	return ""
}

func (c *Change) variables(g *graph.Graph, root *graph.Rule) (arguments []config.Argument) {
	g.Walk(root.Attribute("var_files").List, func(label string, rule *graph.Rule) bool {
		if rule == nil && strings.Contains(label, ".tfvars") {
			arguments = append(arguments, config.Argument{File: c.Path(graph.Path(label))})
		}
		return true
	})
	var values map[string]json.RawMessage
	_ = json.Unmarshal([]byte(root.Attribute("tfvars").Text), &values) // unset, or encoded by the macro
	for name, value := range values {
		var text string
		if json.Unmarshal(value, &text) != nil {
			text = string(value)
		}
		arguments = append(arguments, config.Argument{Assignment: name + "=" + text})
	}
	return arguments
}
