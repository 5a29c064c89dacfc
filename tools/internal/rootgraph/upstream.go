package rootgraph

import "slices"

// Upstream has, by the label of a root, the roots that it depends on directly, whether they are selected or not.
type Upstream map[string][]string

// Upstream returns the dependencies among some roots and all roots before them.
func (g *Graph) Upstream(labels []string) Upstream {
	u := Upstream{}
	g.Walk(labels, func(label string, root *Rule) bool {
		if root.isRoot() {
			g.Walk(root.Inputs, func(_ string, input *Rule) bool {
				if input.isRoot() {
					u[label] = append(u[label], input.Label)
				}
				return !input.isRoot()
			})
		}
		return true
	})
	return u
}

func (r *Rule) isRoot() bool { return r != nil && r.Kind == RootKind }

// Transitive returns all roots before one, the nearest first.
func (u Upstream) Transitive(label string) (labels []string) {
	seen := map[string]bool{}
	for queue := slices.Clone(u[label]); len(queue) > 0; queue = queue[1:] {
		if next := queue[0]; !seen[next] {
			seen[next], labels, queue = true, append(labels, next), append(queue, u[next]...)
		}
	}
	return labels
}
