package graph

import (
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/support/xslices"
)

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

// PendingReason is why a pipeline selects a root that its record lists as pending.
const PendingReason = "the last apply has left it pending"

// WithReaders takes the reasons for which some roots are selected. It returns them with one for each root that depends on those, directly
// or not. The dependencies may have cycles.
func (u Upstream) WithReaders(reasons map[string]string) map[string]string {
	readers := map[string][]string{}
	for _, reader := range slices.Sorted(maps.Keys(u)) {
		for _, label := range u[reader] {
			readers[label] = append(readers[label], reader)
		}
	}
	all := maps.Clone(reasons)
	for queue := slices.Sorted(maps.Keys(reasons)); len(queue) > 0; queue = queue[1:] {
		for _, reader := range readers[queue[0]] {
			if all[reader] == "" {
				all[reader] = "depends on " + queue[0]
				queue = append(queue, reader)
			}
		}
	}
	return all
}
