package rollout

import (
	"cmp"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
)

// difference is what has happened to the states of a workspace since the base of --changed, or since CI's last apply.
type difference struct {
	left        inventory.Inventory
	orphans     []deployment.Orphan
	relocations map[string]deployment.Relocation // by the present label
	isContinued map[string]bool                  // the former labels whose state a root still has
}

func entriesOf(s deployment.Snapshot) (entries []inventory.Entry) {
	for _, label := range slices.Sorted(maps.Keys(s.Addresses)) {
		entries = append(entries, inventory.Entry{Label: label, Module: s.Modules[label], State: s.Addresses[label]})
	}
	return entries
}

// compareStates makes the comparison of the inventory, with the roots of another time as its entries.
func compareStates(before, now deployment.Snapshot, checkout string) difference {
	old := inventory.Inventory{Roots: entriesOf(before)}
	var roots []inventory.Root
	for _, e := range entriesOf(now) {
		roots = append(roots, inventory.Root{Entry: e, HasRule: true})
	}
	outcome := inventory.Unsynced(roots)
	outcome.Abandoned = now.Abandoned
	result := inventory.CompareAll(old, roots).Record(outcome)
	d := difference{left: result.Inventory, relocations: exchanged(before, now), isContinued: map[string]bool{}}
	for _, e := range old.Roots {
		if _, exists := now.Addresses[e.Label]; !exists {
			isNewWithIt := func(root inventory.Root) bool { return root.HasAddress(e.State) && old.Find(root.Label) == nil }
			d.isContinued[e.Label] = slices.ContainsFunc(roots, isNewWithIt)
		}
	}
	for _, l := range result.Fresh {
		if hasMovedAlong(l, result.Inventory, checkout) {
			d.isContinued[l.Label] = true
		} else if l.State.IsKnown() {
			d.addOrphan(l, old, now, checkout)
		}
	}
	return d
}

// hasMovedAlong reports whether a local state has gone with its directory. In a checkout that has pulled the move, it stays behind.
func hasMovedAlong(l inventory.Left, v inventory.Inventory, checkout string) bool {
	if l.State.Backend != tfcli.Local || l.MayHaveResources(checkout, v) {
		return false
	}
	return slices.ContainsFunc(l.ContinuedBy, func(label string) bool {
		file := l.LocalFile(checkout, label)
		return label != l.Label && fsutil.Exists(file) && fsutil.Relative(checkout, file) != l.State.Location
	})
}

// addOrphan notes a state without a root, and the roots that are likely to continue it.
func (d *difference) addOrphan(l inventory.Left, old inventory.Inventory, now deployment.Snapshot, checkout string) {
	successors := slices.DeleteFunc(slices.Clone(l.ContinuedBy), func(label string) bool { return !l.IsOwn && old.Find(label) != nil })
	if l.IsOwn && !now.Addresses[successors[0]].Differs(l.State) { // its address has only become unknown
		return
	}
	if !l.IsOwn && !l.MayHaveResources(checkout, d.left) {
		successors = nil
	}
	d.orphans = append(d.orphans, l.Orphan(successors))
	for _, label := range successors {
		if known, exists := d.relocations[label]; !exists || known.Uncertain && l.IsOwn {
			rivals := slices.DeleteFunc(slices.Clone(successors), func(other string) bool { return other == label })
			d.relocations[label] = deployment.Relocation{Former: l.Former(), Uncertain: !l.IsOwn, Rival: cmp.Or(rivals...)}
		}
	}
}

// exchanged finds the roots that have taken the address of another, or given it theirs. The inventory takes that for a swap of their
// directories, so only a plan can show that just the keys were swapped.
func exchanged(before, now deployment.Snapshot) map[string]deployment.Relocation {
	var changed []string
	for _, label := range slices.Sorted(maps.Keys(before.Addresses)) {
		if address, exists := now.Addresses[label]; exists && before.Addresses[label].Differs(address) {
			changed = append(changed, label)
		}
	}
	relocations := map[string]deployment.Relocation{}
	for _, label := range changed {
		r := deployment.Relocation{Label: label, State: before.Addresses[label]}
		for _, other := range changed {
			if other != label && now.Addresses[other].Same(r.State) {
				r.Holder = other
			}
		}
		for other, address := range before.Addresses {
			if other != label && address.Same(now.Addresses[label]) && (r.TakenFrom == "" || other < r.TakenFrom) {
				r.TakenFrom = other
			}
		}
		if (r.Holder != "" || r.TakenFrom != "") && !slices.Contains(now.Abandoned, r.Location()) {
			relocations[label] = r
		}
	}
	return relocations
}
