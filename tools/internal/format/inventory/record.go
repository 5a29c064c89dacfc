package inventory

import (
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/deployment"
)

// Outcome is the roots after a run.
type Outcome struct {
	// Entries has the roots as their rules are written, by label. A root that is missing keeps the entry that it continues.
	Entries   map[string]Entry
	Shared    []deployment.Shared // the states that roots with different modules or values have
	Abandoned []string            // the abandoned_states of all roots
}

// Result is the new inventory, and how it differs from the old one.
type Result struct {
	Inventory
	// Fresh has the states that this comparison has found without a root. The inventory lacks those that no root may continue.
	Fresh []Left
}

// Unsynced returns the outcome in which no rule changes.
func Unsynced(roots []Root) Outcome {
	o := Outcome{Entries: map[string]Entry{}}
	for _, root := range roots {
		o.Entries[root.Label] = root.Entry
	}
	return o
}

// Record returns the new inventory.
func (c *Comparison) Record(o Outcome) Result {
	settled := c.settled(o)
	result := Result{Inventory: Inventory{Roots: slices.Collect(maps.Values(settled))}}
	var old, fresh []Left
	for _, r := range c.records {
		r.ClaimedBy = slices.Sorted(slices.Values(r.claimedBy))
		_, isContinued := settled[r.takenBy]
		_, isLabelTaken := settled[r.Label]
		switch {
		case isContinued:
			fresh = append(fresh, c.formerAddress(r))
		case !r.isFree() && (r.isLeft || isLabelTaken): // it waits for the user, or for a root that sync has not written
			waiting := r.Left
			waiting.ContinuedBy = distinct(slices.Concat(c.follow(r.ContinuedBy), r.wantedBy()))
			result.Left = append(result.Left, waiting)
		case !r.isFree():
			result.Roots = append(result.Roots, r.Entry)
		case r.isLeft:
			old = append(old, r.Left)
		default:
			fresh = append(fresh, Left{Entry: r.Entry, ContinuedBy: c.candidates(r)})
		}
	}
	fresh = append(fresh, c.overwrittenAddresses(settled)...)

	k := newKeeper(c, settled, o.Abandoned)
	for _, left := range old {
		left.ContinuedBy = c.follow(left.ContinuedBy)
		if left, isOpen := k.review(left); isOpen && len(left.ContinuedBy) > 0 {
			result.Left = unite(result.Left, left)
		}
	}
	for _, left := range fresh {
		left, isOpen := k.review(left)
		if isOpen {
			result.Fresh = unite(result.Fresh, left)
		}
		if isOpen && len(left.ContinuedBy) > 0 {
			result.Left = unite(result.Left, left)
		}
	}
	result.Inventory = result.sorted()
	return result
}

// settled returns the entries to write. A root that joins the state of another gets none, so the one that had it first stays its owner.
func (c *Comparison) settled(o Outcome) map[string]Entry {
	settled := maps.Clone(o.Entries)
	maps.DeleteFunc(settled, func(label string, _ Entry) bool {
		kind := c.Matches[label].Kind
		return kind == Contested || kind == Unread
	})
	for _, shared := range o.Shared {
		for _, label := range shared.Labels {
			former := c.Matches[label].Entry
			hadIt := former != nil && former.HasAddress(settled[label].State)
			if !hadIt && !shared.IsDefault {
				delete(settled, label)
			}
		}
	}
	return settled
}

// formerAddress leaves the address of a record to the root that continues it. The pins have gone with the root.
func (c *Comparison) formerAddress(r *record) Left {
	// Many roots spell their local state alike, so an equal spelling does not prove that the root had this one.
	isOnlyAlike := c.Matches[r.takenBy].Kind == Moved && !r.namesOneState() && r.Values.IsZero()
	return Left{Entry: r.WithPins(nil, nil), ContinuedBy: []string{r.takenBy}, IsOwn: !isOnlyAlike}
}

// overwrittenAddresses leaves to each root the address that its rule had before sync changed it. So a move that looks like a copy still
// stops a plan.
func (c *Comparison) overwrittenAddresses(settled map[string]Entry) (all []Left) {
	isRecorded := map[spelling]bool{}
	for _, r := range c.records {
		isRecorded[r.spelling()] = true
	}
	for _, root := range c.roots {
		_, isSettled := settled[root.Label]
		isCopy := c.Matches[root.Label].Kind == New && isRecorded[root.spelling()]
		if isSettled && root.HasRule && !isCopy {
			all = append(all, Left{Entry: root.WithPins(nil, nil), ContinuedBy: []string{root.Label}, IsOwn: true})
		}
	}
	return all
}

// candidates returns the roots that may continue an entry whose root is gone, apart from those of its module.
func (c *Comparison) candidates(r *record) []string {
	labels := slices.Clone(r.fittedBy)
	for _, root := range c.roots {
		if m := c.Matches[root.Label]; m.Entry == nil && m.Kind != Unchanged {
			labels = append(labels, root.Label)
		}
	}
	return labels
}

// follow returns the present labels of some roots. One that is gone passes its left states on to the roots that may continue it.
func (c *Comparison) follow(labels []string) (present []string) {
	for _, label := range labels {
		r := c.own[label]
		_, exists := c.Matches[label]
		switch {
		case r != nil && r.takenBy != "":
			present = append(present, r.takenBy)
		case r != nil && !r.isFree():
			present = append(present, label)
		case r != nil:
			present = append(present, c.candidates(r)...)
		case exists:
			present = append(present, label)
		}
	}
	return present
}

// keeper decides which left states stay, and whom they name.
type keeper struct {
	abandoned []string
	holders   map[place][]Entry
	byModule  map[string][]string // labels
	modules   map[string]string   // the present directory of each moved module, by its former one
}

func newKeeper(c *Comparison, settled map[string]Entry, abandoned []string) keeper {
	k := keeper{abandoned: abandoned, holders: map[place][]Entry{}, byModule: map[string][]string{}, modules: map[string]string{}}
	for _, root := range c.roots {
		k.byModule[root.Module] = append(k.byModule[root.Module], root.Label)
		if e, isSettled := settled[root.Label]; isSettled {
			k.holders[placeOf(e.State)] = append(k.holders[placeOf(e.State)], e)
		}
		if m := c.Matches[root.Label]; m.Entry != nil && m.Entry.Module != root.Module && root.Module != "" {
			k.modules[m.Entry.Module] = root.Module
		}
	}
	return k
}

// review completes the names of a left state. isOpen is false if there is nothing to continue.
func (k keeper) review(l Left) (_ Left, isOpen bool) {
	if slices.Contains(k.abandoned, l.Former().Location()) || k.isHeld(l) {
		return l, false
	}
	if hasPins := len(l.Providers)+len(l.Modules) > 0; !l.State.IsKnown() && (l.IsOwn || !hasPins && l.Values.IsZero()) {
		return l, false
	}
	if moved := k.modules[l.Module]; moved != "" {
		l.Module = moved
	}
	if !l.IsOwn && l.Module != "" { // an environment may be renamed in two steps, with a sync between them
		l.ContinuedBy = slices.Concat(l.ContinuedBy, k.byModule[l.Module])
	}
	l.ContinuedBy = distinct(l.ContinuedBy)
	l.IsOwn = l.IsOwn && len(l.ContinuedBy) == 1
	return l, true
}

// isHeld reports whether a root has the address of a left state. Where the shell completes it, another root may have another state, so it
// needs the same variables too.
func (k keeper) isHeld(l Left) bool {
	return l.State.IsKnown() && slices.ContainsFunc(k.holders[placeOf(l.State)], func(e Entry) bool {
		return l.isWhole() || l.IsOwn || maps.Equal(e.Values.Variables, l.Values.Variables)
	})
}

// unite adds a left state to a list, in which each address of a label stands once.
func unite(all []Left, l Left) []Left {
	i := slices.IndexFunc(all, func(other Left) bool { return other.Label == l.Label && other.State == l.State })
	if i < 0 {
		return append(all, l)
	}
	if !slices.Equal(all[i].ContinuedBy, l.ContinuedBy) {
		all[i].ContinuedBy = distinct(slices.Concat(all[i].ContinuedBy, l.ContinuedBy))
		all[i].IsOwn = false
	}
	return all
}

func distinct(labels []string) []string { return slices.Compact(slices.Sorted(slices.Values(labels))) }
