package rootset

import (
	"fmt"
	"slices"

	"rules_tf_mirror/tools/internal/model/deployment"
	"rules_tf_mirror/tools/internal/model/inventory"
	"rules_tf_mirror/tools/internal/workspace/buildtree"
)

// reportLeft names the left states that the last commit does not list, with the ways on. It returns those with a known address.
func (s *Set) reportLeft(result inventory.Result) (orphans []deployment.Orphan) {
	unnamed := slices.DeleteFunc(slices.Clone(result.Fresh), func(l inventory.Left) bool { return len(l.ContinuedBy) > 0 })
	for _, l := range slices.Concat(result.Left, unnamed) {
		newRoots := slices.DeleteFunc(slices.Clone(l.ContinuedBy), func(label string) bool { return !s.isUncommitted(label) })
		if len(l.ClaimedBy) > 0 || !s.isWorthReporting(l, result, len(newRoots) > 0) {
			continue
		}
		newRoots = likelyRoots(l, newRoots)
		if l.State.IsKnown() {
			orphans = append(orphans, l.Orphan(newRoots))
		}
		if !slices.Contains(s.removed, l.Label) { // one warning has all of these
			s.findings.Warn("%s", s.describeLeft(l, result.Inventory, newRoots))
		}
	}
	return orphans
}

// likelyRoots returns the roots to suggest for a left state. The dev of a moved directory is no answer for its prod.
func likelyRoots(l inventory.Left, newRoots []string) []string {
	if l.IsOwn {
		return l.ContinuedBy
	}
	namesakes := slices.DeleteFunc(slices.Clone(newRoots), func(label string) bool { return deployment.Name(label) != deployment.Name(l.Label) })
	if len(namesakes) > 0 {
		return namesakes
	}
	return newRoots
}

func (s *Set) isUncommitted(label string) bool {
	head := s.head.inventory()
	return head == nil || head.Find(label) == nil
}

func (s *Set) isWorthReporting(l inventory.Left, result inventory.Result, namesNewRoot bool) bool {
	isIt := func(other inventory.Left) bool { return other.Label == l.Label && other.State == l.State }
	head := s.head.inventory()
	if head != nil && slices.ContainsFunc(head.Left, isIt) || !l.MayHaveResources(s.tree.Top, result.Inventory) {
		return false
	}
	if !l.IsOwn {
		// Sync says by itself that a rule is left over, and a macro may have taken over the root.
		hasRule := slices.ContainsFunc(s.All, func(r *Root) bool { return r.Label() == l.Label && r.isLeftOver() })
		module := s.dirs[s.tree.Dirs[l.Module]]
		mayHaveRoot := hasRule || module != nil && module.hasHiddenRoots
		return namesNewRoot || l.State.IsKnown() && !mayHaveRoot
	}
	label := l.ContinuedBy[0]
	if now := result.Find(label); now == nil || !now.State.Differs(l.State) {
		return false
	}
	// An address that no commit has had, such as the one that --moved replaces, is named at most once.
	wasCommitted := head == nil || slices.ContainsFunc(head.Roots, func(e inventory.Entry) bool { return e.HasAddress(l.State) })
	return wasCommitted || slices.ContainsFunc(result.Fresh, isIt) && s.comparison.Matches[label].Kind != inventory.Named
}

// describeLeft takes the roots that are likely to continue a left state.
func (s *Set) describeLeft(l inventory.Left, v inventory.Inventory, roots []string) string {
	text := fmt.Sprintf("no root has the state %s any more, which %s had.", l.State, l.Label)
	if !l.State.IsKnown() {
		text = l.Label + " is gone, and the code did not give the address of its state."
	}
	if len(roots) == 0 {
		return text + " If it has resources, they remain"
	}
	keep := v.MoveCommand(l.Entry, roots[0])
	if len(roots) > 1 {
		keep = v.MoveCommand(l.Entry, "//PACKAGE:NAME")
	}
	switch {
	case l.IsOwn && !l.IsGenerated():
		text += fmt.Sprintf("\n  If it has resources, migrate it, or give %s that address again.", roots[0])
	case l.IsOwn:
		text += fmt.Sprintf("\n  If it has resources, migrate it, or let %s keep it: %s", roots[0], keep)
	case l.State.IsKnown() && !l.IsGenerated():
		text += fmt.Sprintf("\n  If %s continues it, give it that address, and run: %s", oneOf(s.findings, roots), keep)
	default:
		text += fmt.Sprintf("\n  If %s continues it: %s", oneOf(s.findings, roots), keep)
	}
	return text + "\n  To give it up, add to a root: " + deployment.Former{State: l.State}.Declaration()
}

func oneOf(f *buildtree.Findings, labels []string) string {
	if len(labels) == 1 {
		return labels[0]
	}
	return "one of " + f.List(labels)
}
