package graph

import (
	"cmp"
	"path"
	"strings"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/provider"
)

// Module returns the tf_module of a root. It is nil if that is in another repository, or is chosen by a select.
func (g *Graph) Module(root *Rule) *Rule {
	module := g.Rules[root.Attribute("module").Text]
	if module != nil && module.Kind == "alias" && len(module.Inputs) == 1 {
		module = g.Rules[module.Inputs[0]]
	}
	if module == nil || module.Kind != ModuleKind {
		return nil
	}
	return module
}

// Files returns the source files behind labels, relative to the workspace, and whether a rule generates others.
func (g *Graph) Files(labels []string) (files []string, generated bool) {
	g.Walk(labels, func(label string, rule *Rule) bool {
		if rule == nil {
			if !IsExternal(label) {
				files = append(files, Path(label))
			}
			return false
		}
		forwards := rule.Kind == "filegroup" || rule.Kind == "alias"
		generated = generated || !forwards
		return forwards
	})
	return files, generated
}

// Directory returns where a module's configuration is, relative to the workspace, and whether a rule generates some of it.
func (g *Graph) Directory(module *Rule, tool provider.Tool) (dir string, generated bool) {
	files, generated := g.Files(module.Attribute("srcs").List)
	tests := path.Join(Package(module.Label), "tests") + "/"
	for _, file := range files {
		if filekind.IsConfiguration(path.Base(file), tool) && !strings.HasPrefix(file, tests) {
			dir = path.Dir(file)
		}
	}
	return cmp.Or(dir, Package(module.Label)), generated
}
