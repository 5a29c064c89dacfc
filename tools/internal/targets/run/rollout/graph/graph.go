// Package graph queries Bazel for the root modules of a workspace, their inputs and their order, and builds them.
package graph

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/bazelbuild/buildtools/labels"

	"rules_tf_mirror/tools/internal/support/xslices"
)

// Kinds of rules.
const (
	RootKind   = "tf_root_module"
	ModuleKind = "tf_module"
)

// Rule is a target as `bazel query` describes it. It has the inputs of all branches of a select.
type Rule struct {
	Label      string      `json:"name"`
	Kind       string      `json:"ruleClass"`
	Inputs     []string    `json:"ruleInput"`
	Outputs    []string    `json:"ruleOutput"`
	Attributes []Attribute `json:"attribute"`
}

// Attribute is an attribute that a rule sets.
type Attribute struct {
	Name    string   `json:"name"`
	Text    string   `json:"stringValue"`
	List    []string `json:"stringListValue"`
	Dict    []Entry  `json:"stringDictValue"`
	ByLabel []Entry  `json:"labelKeyedStringDictValue"`
}

// Entry is an element of a dictionary attribute.
type Entry struct{ Key, Value string }

// Attribute returns an attribute, which is empty if it is not set.
func (r *Rule) Attribute(name string) Attribute {
	return xslices.Find(r.Attributes, func(a Attribute) bool { return a.Name == name })
}

// IsRoot reports whether a rule, which may be nil, is a root module.
func (r *Rule) IsRoot() bool { return r != nil && r.Kind == RootKind }

// IsExternal reports whether a label is in another repository.
func IsExternal(label string) bool { return strings.HasPrefix(label, "@") }

// Package returns the directory of a label's package, relative to the workspace. A label of another repository is returned as it is, so
// that it names no directory of this one.
func Package(label string) string {
	if IsExternal(label) {
		return label
	}
	return labels.Parse(label).Package
}

// Path returns the file that a label names, relative to the workspace.
func Path(label string) string {
	return path.Join(Package(label), labels.Parse(label).Target)
}

// Graph has root modules and the rules of the main repository that they depend on.
type Graph struct {
	Roots []string         // those that match the patterns, sorted
	Rules map[string]*Rule // by their labels and those of their outputs
}

// union returns a query for target patterns. As in `bazel build`, a leading hyphen subtracts.
func union(patterns []string) string {
	var b strings.Builder
	b.WriteString("set()")
	for _, pattern := range patterns {
		operator := "+"
		if rest, negative := strings.CutPrefix(pattern, "-"); negative {
			operator, pattern = "-", rest
		}
		fmt.Fprintf(&b, ` %s "%s"`, operator, pattern)
	}
	return b.String()
}

// Roots returns the root modules that target patterns match, sorted.
func (b *Bazel) Roots(ctx context.Context, patterns []string) ([]string, error) {
	rules, err := b.query(ctx, fmt.Sprintf(`kind("^%s rule", %s)`, RootKind, union(patterns)))
	return rootsAmong(rules), err
}

func rootsAmong(rules []*Rule) (labels []string) {
	for _, rule := range rules {
		if rule.IsRoot() {
			labels = append(labels, rule.Label)
		}
	}
	slices.Sort(labels)
	return slices.Compact(labels)
}

// Load returns the graph of the roots that patterns match, or of all without patterns. It follows dependencies package
// by package, because deps() would fetch every external repository that it reaches.
func (b *Bazel) Load(ctx context.Context, patterns []string) (g *Graph, err error) {
	g = &Graph{Rules: map[string]*Rule{}}
	loaded := map[string]bool{}
	load := func(targets string) ([]*Rule, error) {
		rules, err := b.query(ctx, `kind("^(?!tf_\w+_test ).* rule", `+targets+")")
		for _, rule := range rules {
			loaded[Package(rule.Label)] = true
			for _, label := range append(slices.Clip(rule.Outputs), rule.Label) {
				g.Rules[label] = rule
			}
		}
		return rules, err
	}
	if len(patterns) > 0 {
		g.Roots, err = b.Roots(ctx, patterns)
	} else {
		var rules []*Rule
		rules, err = load(`siblings(kind("^tf_(root_)?module rule", //...))`)
		g.Roots = rootsAmong(rules)
	}
	if i := slices.IndexFunc(g.Roots, IsExternal); i >= 0 {
		return nil, fmt.Errorf("%s is in another repository. Run it with `bazel run`", g.Roots[i])
	}
	for err == nil {
		var missing []string
		g.Walk(g.Roots, func(label string, _ *Rule) bool {
			if pkg := Package(label); !IsExternal(label) && !loaded[pkg] {
				loaded[pkg], missing = true, append(missing, "//"+pkg+":*")
			}
			return true
		})
		if len(missing) == 0 {
			return g, nil
		}
		_, err = load(union(missing))
	}
	return nil, err
}

// Walk visits labels and, where visit returns true, their inputs, each once. The rule is nil for a source file and for a
// target of another repository.
func (g *Graph) Walk(labels []string, visit func(label string, rule *Rule) bool) {
	seen := map[string]bool{}
	for queue := slices.Clone(labels); len(queue) > 0; queue = queue[1:] {
		if label := queue[0]; !seen[label] {
			seen[label] = true
			if rule := g.Rules[label]; visit(label, rule) && rule != nil {
				queue = append(queue, rule.Inputs...)
			}
		}
	}
}

// Node is a root's place in the order.
type Node struct {
	Label string   `json:"label"`
	After []string `json:"after"` // the selected roots that precede it, directly or through others that are not selected
}

// Layers orders a selection of roots. Each depends only on roots of earlier layers.
func (g *Graph) Layers(labels []string) (layers [][]Node, err error) {
	pending := map[string]*Node{}
	for _, label := range labels {
		pending[label] = &Node{Label: label, After: []string{}}
	}
	for _, node := range pending {
		g.Walk(g.Rules[node.Label].Inputs, func(label string, _ *Rule) bool {
			if pending[label] != nil {
				node.After = append(node.After, label)
			}
			return pending[label] == nil
		})
		slices.Sort(node.After)
	}
	for len(pending) > 0 {
		var layer []Node
		left := slices.Sorted(maps.Keys(pending))
		for _, label := range left {
			if !slices.ContainsFunc(pending[label].After, func(other string) bool { return pending[other] != nil }) {
				layer = append(layer, *pending[label])
			}
		}
		if len(layer) == 0 {
			return nil, fmt.Errorf("dependency cycle among %s. To see it: bazel build %s", strings.Join(left, ", "), left[0])
		}
		for _, node := range layer {
			delete(pending, node.Label)
		}
		layers = append(layers, layer)
	}
	return layers, nil
}
