package affected

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"rules_tf_mirror/tools/internal/format/statelink"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// sort orders the directories that have a rank. after has the listed directories that each depends on, directly or through unlisted ones.
func (g graph) sort(ranks map[string]int) (sorted []string, after map[string][]string, warnings []string) {
	cyclic := xslices.Filter(g.cyclic, func(l statelink.Link) bool { _, isListed := ranks[l.Reader]; return isListed })
	if len(cyclic) > 0 {
		warnings = append(warnings, "these dependencies form a cycle, so the order ignores them: "+
			strings.Join(buildtree.Sorted(xslices.Map(cyclic, statelink.Link.String)), ", "))
	}
	names := slices.SortedFunc(maps.Keys(ranks), func(a, b string) int {
		byDoubt := cmp.Compare(min(1, len(g.doubts[a])), min(1, len(g.doubts[b])))
		return cmp.Or(cmp.Compare(ranks[a], ranks[b]), cmp.Compare(stage(a), stage(b)), byDoubt, strings.Compare(a, b))
	})
	after = listedUpstreams(g.order, ranks)
	doubted := map[string][]string{}
	for _, name := range names {
		for _, doubt := range g.doubts[name] {
			doubted[doubt] = append(doubted[doubt], name)
		}
	}
	abridged := &buildtree.Findings{}
	lines := xslices.Map(slices.Sorted(maps.Keys(doubted)), func(doubt string) string {
		return fmt.Sprintf("%s (in %s)", doubt, abridged.List(slices.Compact(doubted[doubt])))
	})
	if len(lines) > 0 {
		warnings = append(warnings, "the order may be wrong, because some dependencies are unknown:"+abridged.Lines(lines))
	}
	sorted = inOrder(names, after)
	g.addPossibleUpstreams(sorted, after)
	return sorted, after, warnings
}

// addPossibleUpstreams lets a directory with an unknown dependency follow the earlier ones that it may read, so that a pipeline waits for
// their outputs. Two such directories do not wait for each other, or a first deployment would need a round for each.
func (g graph) addPossibleUpstreams(sorted []string, after map[string][]string) {
	isEarlier := map[string]bool{}
	for _, name := range sorted {
		if isEarlier[name] = len(g.doubts[name]) == 0; isEarlier[name] {
			continue
		}
		for _, group := range g.groups[name] {
			after[name] = slices.Concat(after[name], xslices.Filter(group.Labels, func(member string) bool { return isEarlier[member] }))
		}
		after[name] = buildtree.Sorted(after[name])
	}
}

// stage is 1 for a path with a word for production, and otherwise 0.
func stage(name string) int {
	for word := range strings.FieldsFuncSeq(strings.ToLower(name), func(r rune) bool { return !unicode.IsLetter(r) }) {
		if word == "prod" || word == "production" || word == "prd" {
			return 1
		}
	}
	return 0
}

// listedUpstreams returns the nearest listed directories that precede each listed one. The order has no cycle.
func listedUpstreams(order statelink.Order, listed map[string]int) map[string][]string {
	found := map[string][]string{}
	var visit func(name string) []string
	visit = func(name string) []string {
		if _, isKnown := found[name]; !isKnown {
			var all []string
			for _, upstream := range order[name] {
				if _, isListed := listed[upstream]; isListed {
					all = append(all, upstream)
				} else {
					all = append(all, visit(upstream)...)
				}
			}
			found[name] = buildtree.Sorted(all)
		}
		return found[name]
	}
	for name := range listed {
		visit(name)
	}
	return found
}

// inOrder puts each name after its upstreams. Among those that are ready, it takes the earliest of the given names.
func inOrder(names []string, after map[string][]string) (sorted []string) {
	waitsFor, followers := make([]int, len(names)), map[string][]int{}
	var ready []int // positions in names, ascending
	for i, name := range names {
		for _, upstream := range after[name] {
			followers[upstream] = append(followers[upstream], i)
		}
		if waitsFor[i] = len(after[name]); waitsFor[i] == 0 {
			ready = append(ready, i)
		}
	}
	for len(ready) > 0 {
		name := names[ready[0]]
		sorted, ready = append(sorted, name), ready[1:]
		for _, i := range followers[name] {
			if waitsFor[i]--; waitsFor[i] == 0 {
				at, _ := slices.BinarySearch(ready, i)
				ready = slices.Insert(ready, at, i)
			}
		}
	}
	return sorted
}
