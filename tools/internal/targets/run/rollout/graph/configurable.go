package graph

import (
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// implicitInput matches the external targets that every root depends on.
var implicitInput = lazyregexp.New(`@bazel_tools//tools/|//tf/private/|//tf:fast_plans$|toolchain_type$`)

// IsForeign reports whether a label is in another repository, and is not an implicit dependency of these rules.
func IsForeign(label string) bool { return IsExternal(label) && !implicitInput.MatchString(label) }

// forwardingKinds pass source files on as they are.
var forwardingKinds = []string{RootKind, ModuleKind, "alias", "filegroup", "tf_glob_files"}

// BuiltInput returns an input that keeps a root from being the same in every configuration: a generated file, a target of another
// repository, or the condition of a select. It is empty if the root has only source files. Checks deploy nothing, and do not count.
func (g *Graph) BuiltInput(root *Rule) string { return g.builtAmong(root.Inputs) }

func (g *Graph) builtAmong(labels []string) (found string) {
	g.Walk(labels, func(label string, rule *Rule) bool {
		switch {
		case found != "":
		case rule == nil && IsForeign(label):
			found = label
		case rule == nil, rule.IsRoot(), rule.Kind == "tf_check":
		case slices.Contains(forwardingKinds, rule.Kind):
			return true
		default:
			found = label
		}
		return false
	})
	return found
}

// ConfigurableInput is BuiltInput for a run that plans some roots, and only reads the states of others. It returns the first root that
// has such an input.
func (g *Graph) ConfigurableInput(planned, read []string) (root, input string) {
	for _, label := range planned {
		if input := g.BuiltInput(g.Rules[label]); input != "" {
			return label, input
		}
	}
	upstream := slices.Concat(slices.Collect(maps.Values(g.Upstream(planned)))...)
	for _, label := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(read, upstream)))) {
		if input := g.builtAmong(g.readerInputs(g.Rules[label])); input != "" {
			return label, input
		}
	}
	return "", ""
}

// readerInputs returns the inputs of a root without those that it only deploys.
func (g *Graph) readerInputs(root *Rule) []string {
	inputs := slices.Clone(root.Inputs)
	deployed := slices.Clone(root.Attribute("before_apply").List)
	for _, entry := range slices.Concat(root.Attribute("tfvars_deps").ByLabel, root.Attribute("tfvars_contents").ByLabel) {
		deployed = append(deployed, entry.Key)
	}
	if module := g.Module(root); module != nil {
		inputs = append(inputs, module.Inputs...)
		deployed = slices.Concat(deployed, []string{root.Attribute("module").Text}, module.Attribute("data").List)
	}
	return slices.DeleteFunc(inputs, func(label string) bool { return slices.Contains(deployed, label) })
}
