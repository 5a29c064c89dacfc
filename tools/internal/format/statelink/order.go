package statelink

import (
	"maps"
	"slices"
)

// Order has, by label, the roots that precede a root directly.
type Order map[string][]string

// Add makes one root precede another.
func (o Order) Add(l Link) { o[l.Reader] = append(o[l.Reader], l.Upstream) }

// Has reports whether the upstream root of a link precedes its reader, directly or not.
func (o Order) Has(l Link) bool {
	seen := map[string]bool{}
	for queue := slices.Clone(o[l.Reader]); len(queue) > 0; queue = queue[1:] {
		if next := queue[0]; next == l.Upstream {
			return true
		} else if !seen[next] {
			seen[next] = true
			queue = append(queue, o[next]...)
		}
	}
	return false
}

// Extend adds links, except for all those that would be part of a cycle, which it returns.
func (o Order) Extend(links []Link) (cyclic []Link) {
	all := Order{}
	for label, before := range o {
		all[label] = slices.Clone(before)
	}
	for _, l := range links {
		all.Add(l)
	}
	all.dropAcyclic()
	for _, l := range links {
		if all.Has(Link{Reader: l.Upstream, Upstream: l.Reader}) {
			cyclic = append(cyclic, l)
		} else {
			o.Add(l)
		}
	}
	return cyclic
}

// dropAcyclic removes the roots from which no cycle can be reached. Usually that is all of them.
func (o Order) dropAcyclic() {
	visited := map[string]bool{}
	var visit func(label string)
	visit = func(label string) {
		if visited[label] {
			return
		}
		visited[label] = true
		for _, before := range o[label] {
			visit(before)
		}
		if !slices.ContainsFunc(o[label], func(before string) bool { return len(o[before]) > 0 }) {
			delete(o, label)
		}
	}
	for _, label := range slices.Sorted(maps.Keys(o)) {
		visit(label)
	}
}
