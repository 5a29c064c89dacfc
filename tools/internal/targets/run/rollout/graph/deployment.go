package graph

import (
	"context"
	"encoding/json"
	"path"
	"slices"
	"strings"

	"github.com/zclconf/go-cty/cty"
	ctyjson "github.com/zclconf/go-cty/cty/json"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
)

// Rules returns the rules that patterns match, with a single query. Unlike Load it follows no dependencies.
func (b *Bazel) Rules(ctx context.Context, patterns []string) (*Graph, error) {
	rules, err := b.query(ctx, `kind(" rule", `+union(patterns)+")")
	if err != nil {
		return nil, err
	}
	g := &Graph{Roots: rootsAmong(rules), Rules: map[string]*Rule{}}
	for _, rule := range rules {
		for _, label := range append(slices.Clip(rule.Outputs), rule.Label) {
			g.Rules[label] = rule
		}
	}
	return g, nil
}

// Deployments describes the graph's roots, and the roots before them.
func (g *Graph) Deployments(tool provider.Tool) (all []deployment.Deployment) {
	g.Walk(g.Roots, func(label string, rule *Rule) bool {
		if rule.IsRoot() && label == rule.Label {
			all = append(all, g.Describe(rule, tool))
		}
		return true
	})
	return all
}

// Describe returns the deployment of a root.
func (g *Graph) Describe(root *Rule, tool provider.Tool) deployment.Deployment {
	d := deployment.Deployment{
		Label:         root.Label,
		Module:        g.moduleDirectory(root, tool),
		Upstream:      slices.Concat(root.Attribute("after").List, root.Attribute("tfvars_from").List),
		Env:           map[string]string{},
		Variables:     decode(root.Attribute("tfvars").Text),
		BackendConfig: decode(root.Attribute("backend_config").Text),
		Workspace:     root.Attribute("workspace").Text,
		Abandoned:     root.Attribute("abandoned_states").List,
	}
	d.VarFiles, d.UnknownValues = g.valueFiles(root.Attribute("var_files").List)
	d.BackendFiles, d.UnknownState = g.valueFiles(root.Attribute("backend_files").List)
	for _, entry := range root.Attribute("env").Dict {
		d.Env[entry.Key] = entry.Value
	}
	for _, entry := range slices.Concat(root.Attribute("tfvars_deps").ByLabel, root.Attribute("tfvars_contents").ByLabel) {
		d.Computed = append(d.Computed, strings.Fields(entry.Value)...)
	}
	for _, outputs := range root.Attribute("tfvars_from_outputs").List {
		for variable := range decode(outputs) {
			d.Computed = append(d.Computed, variable)
		}
	}
	for kind, settings := range decode(root.Attribute("backend").Text) {
		if settings.Type().IsObjectType() {
			d.Backend = &config.Backend{Type: kind, Settings: settings.AsValueMap()}
		}
	}
	return d
}

// moduleDirectory takes the package for a module whose rule has not been queried.
func (g *Graph) moduleDirectory(root *Rule, tool provider.Tool) string {
	if module := g.Module(root); module != nil {
		dir, _ := g.Directory(module, tool)
		return path.Clean(dir)
	}
	if label := root.Attribute("module").Text; strings.HasPrefix(label, "//") && g.Rules[label] == nil {
		return bazellabel.Package(label)
	}
	return ""
}

func (g *Graph) valueFiles(labels []string) (files []string, isIncomplete bool) {
	files, generated := g.Files(labels)
	return files, generated || slices.ContainsFunc(labels, IsExternal)
}

// decode returns the members of an attribute that the macro has encoded as a JSON object.
func decode(text string) map[string]cty.Value {
	var object ctyjson.SimpleJSONValue
	if json.Unmarshal([]byte(text), &object) != nil || !object.Type().IsObjectType() {
		return nil
	}
	return object.AsValueMap()
}
