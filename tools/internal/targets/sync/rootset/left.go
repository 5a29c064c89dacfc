package rootset

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
)

// leftReporter tells of the states that have lost their root since the last commit, and of the roots that will have to answer for one.
type leftReporter struct {
	tree     *buildtree.Tree
	dirs     map[*buildtree.Directory]*Dir
	roots    []*Root
	removed  []string // labels of the roots that this run has deleted
	findings *buildtree.Findings

	inventory  InventoryFile
	head       lastCommit
	old        inventory.Inventory
	comparison *inventory.Comparison
}

// reportLeft names the left states that the last commit does not list, with the ways on. It returns those with a known address.
func (r leftReporter) reportLeft(result inventory.Result) (orphans []deployment.Orphan) {
	unnamed := slices.DeleteFunc(slices.Clone(result.Fresh), func(l inventory.Left) bool { return len(l.ContinuedBy) > 0 })
	for _, l := range slices.Concat(result.Left, unnamed) {
		newRoots := slices.DeleteFunc(slices.Clone(l.ContinuedBy), func(label string) bool { return !r.isUncommitted(label) })
		if len(l.ClaimedBy) > 0 || !r.isWorthReporting(l, result, len(newRoots) > 0) {
			continue
		}
		newRoots = likelyRoots(l, newRoots)
		if l.State.IsKnown() {
			orphans = append(orphans, l.Orphan(newRoots))
		}
		if !slices.Contains(r.removed, l.Label) { // one warning has all of these
			r.findings.Warn("%s", r.describeLeft(l, result.Inventory, newRoots))
		}
	}
	return orphans
}

// reportNewRoots warns the new roots whose first plan is going to read left states of the last commit. reportLeft has the others.
func (r leftReporter) reportNewRoots(result inventory.Result) {
	if len(result.Left) == 0 || r.head.file() == nil {
		return
	}
	head := r.head.file()
	sinceHead := r.comparison.Against(*head)
	for _, e := range result.Roots {
		if sinceHead.Matches[e.Label].Kind != inventory.New || r.comparison.Matches[e.Label].Kind == inventory.Named {
			continue
		}
		var locations, quoted []string
		var last inventory.Left
		for _, l := range result.LeftTo(e.Label) {
			if slices.ContainsFunc(head.Left, isSameAs(l)) && l.State.IsKnown() && l.MayHaveResources(r.tree.Top, result.Inventory) {
				last = l
				locations = append(locations, fmt.Sprintf("%s of %s", l.State, l.Label))
				quoted = append(quoted, strconv.Quote(l.Former().Location()))
			}
		}
		if len(locations) > 0 {
			r.findings.Warn("%s is new, and its first plan stops if it would create a resource that a left state still has: %s.\n"+
				"  If it continues such a state, say so, as in: %s\n  To give them up, add to a root: abandoned_states = [%s],",
				e.Label, r.findings.List(locations), result.MoveCommand(last.Entry, e.Label), strings.Join(quoted, ", "))
		}
	}
}

// reportVanished names the addresses of the last commit that the comparison has not seen, since the file was edited along
// with the rules.
func (r leftReporter) reportVanished(result inventory.Result, roots []*deployment.Evaluated, abandoned []string) {
	isMerging := r.inventory.sides != nil // the other side may have given an address up
	if isMerging || r.inventory.text == nil || r.head.file() == nil {
		return
	}
	var vanished []string
	for _, e := range r.head.file().Vanished(r.old, result.Inventory, inventory.Of(roots)) {
		l, module := inventory.Left{Entry: e}, r.dirs[r.tree.Dirs[e.Module]]
		mayHaveRoot := module != nil && module.hasHiddenRoots
		if !mayHaveRoot && !l.IsAbandoned(r.tree.Top, abandoned) && l.MayHaveResources(r.tree.Top, result.Inventory) {
			vanished = append(vanished, fmt.Sprintf("%s of %s", e.State, e.Label))
		}
	}
	if len(vanished) > 0 {
		r.findings.Warn("states of the last commit have vanished from %[1]s, so no plan checks them: %[2]s. If they have resources, those "+
			"remain.\n  If a search and replace has changed that file, run `git checkout HEAD -- %[1]s`, and sync again",
			inventory.FileName, r.findings.List(vanished))
	}
}

func isSameAs(l inventory.Left) func(inventory.Left) bool {
	return func(other inventory.Left) bool { return other.Label == l.Label && other.State == l.State }
}

// likelyRoots returns the roots to suggest for a left state. The dev of a moved directory is no answer for its prod.
func likelyRoots(l inventory.Left, newRoots []string) []string {
	if l.IsOwn {
		return l.ContinuedBy
	}
	namesakes := slices.DeleteFunc(slices.Clone(newRoots),
		func(label string) bool { return bazellabel.Name(label) != bazellabel.Name(l.Label) })
	if len(namesakes) > 0 {
		return namesakes
	}
	return newRoots
}

func (r leftReporter) isUncommitted(label string) bool {
	head := r.head.inventory()
	return head == nil || head.Find(label) == nil
}

func (r leftReporter) isWorthReporting(l inventory.Left, result inventory.Result, namesNewRoot bool) bool {
	isIt := isSameAs(l)
	head := r.head.inventory()
	if head != nil && slices.ContainsFunc(head.Left, isIt) || !l.MayHaveResources(r.tree.Top, result.Inventory) {
		return false
	}
	if !l.IsOwn {
		// Sync says by itself that a rule is left over, and a macro may have taken over the root.
		hasRule := slices.ContainsFunc(r.roots, func(root *Root) bool { return root.Label() == l.Label && root.isLeftOver() })
		module := r.dirs[r.tree.Dirs[l.Module]]
		mayHaveRoot := hasRule || module != nil && module.hasHiddenRoots
		return namesNewRoot || l.State.IsKnown() && !mayHaveRoot
	}
	label := l.ContinuedBy[0]
	if now := result.Find(label); now == nil || !now.State.Differs(l.State) {
		return false
	}
	// An address that no commit has had, such as the one that --moved replaces, is named at most once.
	wasCommitted := head == nil || slices.ContainsFunc(head.Roots, func(e inventory.Entry) bool { return e.HasAddress(l.State) })
	return wasCommitted || slices.ContainsFunc(result.Fresh, isIt) && r.comparison.Matches[label].Kind != inventory.Named
}

// describeLeft takes the roots that are likely to continue a left state.
func (r leftReporter) describeLeft(l inventory.Left, v inventory.Inventory, roots []string) string {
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
		text += fmt.Sprintf("\n  If %s continues it, give it that address, and run: %s", oneOf(r.findings, roots), keep)
	default:
		text += fmt.Sprintf("\n  If %s continues it: %s", oneOf(r.findings, roots), keep)
	}
	return text + "\n  To give it up, add to a root: " + deployment.Former{State: l.State}.Declaration()
}

func oneOf(f *buildtree.Findings, labels []string) string {
	if len(labels) == 1 {
		return labels[0]
	}
	return "one of " + f.List(labels)
}
