package graph

import "rules_tf_mirror/tools/internal/support/xslices"

// Upstream has, by the label of a root, the roots that it depends on directly, whether they are selected or not.
type Upstream map[string][]string

// Upstream returns the dependencies among some roots and all roots before them.
func (g *Graph) Upstream(labels []string) Upstream {
	u := Upstream{}
	g.Walk(labels, func(label string, root *Rule) bool {
		if root.IsRoot() {
			g.Walk(root.Inputs, func(_ string, input *Rule) bool {
				if input.IsRoot() {
					u[label] = append(u[label], input.Label)
				}
				return !input.IsRoot()
			})
		}
		return true
	})
	return u
}

// Transitive returns all roots before one, the nearest first.
func (u Upstream) Transitive(label string) (labels []string) {
	return xslices.Reachable(u, u[label]...)
}
