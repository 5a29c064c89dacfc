package inventory

import (
	"cmp"
	"maps"
	"path"
	"slices"

	"rules_tf_mirror/tools/internal/support/xslices"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
)

// Outcome is the roots after a run.
type Outcome struct {
	// Entries has the roots as their rules are written, by label. A root that is missing keeps the entry that it continues.
	Entries   map[string]Entry
	Shared    []deployment.Shared // the states that roots with different modules or values have
	Abandoned []string            // the abandoned_states of all roots
	Gone      map[string]Entry    // the former entries without a rule, by label, with the pins that their left states get

	// These keep an entry whose root is gone, because the change may be unfinished.
	LeftOver    []Entry // the rules that only wait to be deleted
	HasUnparsed bool    // some BUILD file cannot be read
}

// leftOverRule returns the rule of an entry if that only waits to be deleted, or nil.
func (o Outcome) leftOverRule(e Entry) *Entry {
	i := slices.IndexFunc(o.LeftOver, func(rule Entry) bool { return rule.Label == e.Label })
	if i < 0 {
		i = slices.IndexFunc(o.LeftOver, e.Fits)
	}
	if i < 0 {
		return nil
	}
	return &o.LeftOver[i]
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

// fate is what becomes of a record.
type fate int

const (
	continued fate = iota // a root has a new entry in its place
	waiting               // for an answer, or for a root that sync has not written
	unwanted
)

func fateOf(r *formerEntry, settled map[string]Entry) fate {
	if _, isSettled := settled[r.takenBy]; isSettled {
		return continued
	}
	if r.isFree() {
		return unwanted
	}
	return waiting
}

// Record returns the new inventory.
func (c *Comparison) Record(o Outcome) Result {
	settled := c.settled(o)
	result := Result{Roots: slices.Collect(maps.Values(settled))}
	k := newKeeper(c, settled, o.Abandoned)
	var fresh []Left
	for _, r := range slices.Concat(c.entries, c.left) {
		l := r.Left
		l.ClaimedBy = xslices.Distinct(r.claimedBy)
		l.ContinuedBy = c.follow(l.ContinuedBy)
		_, isLabelTaken := settled[r.Label]
		switch fate := fateOf(r, settled); {
		case fate == continued:
			fresh = append(fresh, c.formerAddress(r))
		case fate == waiting && !r.isLeft && !isLabelTaken:
			result.Roots = append(result.Roots, l.Entry)
		case fate == waiting:
			l.ContinuedBy = xslices.Distinct(slices.Concat(l.ContinuedBy, r.claimedBy, nonEmpty(r.takenBy)))
			result.Left = append(result.Left, l)
		case !r.isLeft:
			gone, rule := Left{Entry: l.Entry, ContinuedBy: c.candidates(r)}, o.leftOverRule(r.Entry)
			if e, isUpdated := o.Gone[r.Label]; isUpdated {
				gone.Providers, gone.Modules = e.Providers, e.Modules
			}
			if rule != nil { // it may have moved
				gone.Module = cmp.Or(rule.Module, gone.Module)
			}
			gone = k.complete(gone)
			isUnfinished := o.HasUnparsed || rule != nil && len(gone.ContinuedBy) == 0
			staysToo := isUnfinished && !isLabelTaken && k.isOpen(gone, nil)
			if staysToo {
				result.Roots = append(result.Roots, l.Entry)
			}
			if !staysToo || len(gone.ContinuedBy) > 0 {
				fresh = append(fresh, gone)
			}
		case c.hasReappeared(r.Entry, settled):
		default:
			l.IsOwn = l.IsOwn && !slices.ContainsFunc(r.ContinuedBy, c.isGone)
			l.ContinuedBy = xslices.Distinct(l.ContinuedBy)
			if !c.isRefused(r, settled) {
				l = k.complete(l)
			}
			if len(l.ContinuedBy) > 0 && k.isOpen(l, l.ContinuedBy) {
				result.Left = unite(result.Left, l)
			}
		}
	}
	for _, l := range append(fresh, c.overwrittenAddresses(settled)...) {
		if !k.isOpen(l, nil) {
			continue
		}
		l = k.complete(l)
		result.Fresh = unite(result.Fresh, l)
		if len(l.ContinuedBy) > 0 {
			result.Left = unite(result.Left, l)
		}
	}
	result.Inventory = result.sorted()
	return result
}

// isRefused reports whether sync has written no rule for a new root with the label of a left state. The other roots of that
// new directory must not be named, or the next sync would take them for environments that have stayed.
func (c *Comparison) isRefused(r *formerEntry, settled map[string]Entry) bool {
	_, isWritten := settled[r.Label]
	m, exists := c.Matches[r.Label]
	return exists && m.Kind == New && !isWritten && r.mayHaveMoved()
}

// hasReappeared reports whether the root of a left state was only hidden in a broken BUILD file, to which it had moved.
func (c *Comparison) hasReappeared(e Entry, settled map[string]Entry) bool {
	own := c.own[e.Label]
	return own != nil && own.takenBy != e.Label && own.State == e.State && own.Module == e.Module && fateOf(own, settled) == continued
}

// settled returns the entries to write. A root that joins the state of another gets none, so the one that had it first stays its owner.
func (c *Comparison) settled(o Outcome) map[string]Entry {
	settled := map[string]Entry{}
	for _, root := range c.roots {
		e, isWritten := o.Entries[root.Label]
		if kind := c.Matches[root.Label].Kind; isWritten && kind != Contested && kind != Unread {
			e.CopyOf = c.originalOf(root)
			settled[root.Label] = e
		}
	}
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

// originalOf returns Entry.CopyOf.
func (c *Comparison) originalOf(root Root) string {
	m := c.Matches[root.Label]
	switch {
	case m.Entry != nil && m.Kind != Named && c.own[m.Entry.CopyOf] != nil:
		return c.own[m.Entry.CopyOf].takenBy
	case m.Kind == New && root.WouldChange:
		if i := slices.IndexFunc(c.entries, func(r *formerEntry) bool { return r.Fits(root.Entry) }); i >= 0 {
			return c.entries[i].takenBy
		}
	}
	return ""
}

// formerAddress leaves the address of a record to the root that continues it. The pins have gone with the root.
func (c *Comparison) formerAddress(r *formerEntry) Left {
	// Many roots spell their local state alike, so an equal spelling does not prove that the root had this one.
	isOnlyAlike := c.Matches[r.takenBy].Kind == Moved && !r.namesOneState() && r.Values.IsZero()
	return Left{Entry: r.withoutPins(), ContinuedBy: []string{r.takenBy}, IsOwn: !isOnlyAlike}
}

func (e Entry) withoutPins() Entry {
	return Entry{Label: e.Label, Module: e.Module, State: e.State, Values: e.Values}
}

// overwrittenAddresses leaves to each root the address that its rule had before sync changed it. So a move that looks like a copy still
// stops a plan.
func (c *Comparison) overwrittenAddresses(settled map[string]Entry) (all []Left) {
	for _, root := range c.roots {
		now, isSettled := settled[root.Label]
		isCopy := c.Matches[root.Label].Kind == New && now.CopyOf != ""
		if isSettled && root.HasRule && root.State != now.State && !isCopy {
			all = append(all, Left{Entry: root.withoutPins(), ContinuedBy: []string{root.Label}, IsOwn: true})
		}
	}
	return all
}

// candidates returns the roots that may continue an entry whose root is gone, apart from those of its module.
func (c *Comparison) candidates(r *formerEntry) []string {
	// When a parent moves, each of its many local states would otherwise name every root.
	isNamedOtherwise := func(label string) bool { return path.Base(label) != path.Base(r.Label) }
	labels := slices.DeleteFunc(slices.Clone(r.fittedBy), isNamedOtherwise)
	if len(labels) == 0 {
		labels = slices.Clone(r.fittedBy)
	}
	for _, root := range c.roots {
		m := c.Matches[root.Label]
		if isNew := m.Entry == nil && m.Kind != Unchanged; isNew || m.Entry != nil && m.Entry.CopyOf == r.Label {
			labels = append(labels, root.Label)
		}
	}
	return labels
}

// isGone reports whether no root continues the entry of a label.
func (c *Comparison) isGone(label string) bool { return c.own[label] != nil && c.own[label].isFree() }

// follow returns the present labels of some roots. One that is gone passes its left states on to the roots that may continue it.
func (c *Comparison) follow(labels []string) (present []string) {
	for _, label := range labels {
		r := c.own[label]
		_, exists := c.Matches[label]
		switch {
		case c.isGone(label):
			present = append(present, c.candidates(r)...)
		case r != nil && r.takenBy != "" && exists && len(r.ClaimedBy) > 0: // it is unknown which of the two the label has meant
			present = append(present, r.takenBy, label)
		case r != nil && r.takenBy != "":
			present = append(present, r.takenBy)
		case r != nil, exists:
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
		if e, isSettled := settled[root.Label]; isSettled {
			k.byModule[root.Module] = append(k.byModule[root.Module], root.Label)
			k.holders[placeOf(e.State)] = append(k.holders[placeOf(e.State)], e)
		}
		if m := c.Matches[root.Label]; m.Entry != nil && m.Entry.Module != root.Module && root.Module != "" {
			k.modules[m.Entry.Module] = root.Module
		}
	}
	return k
}

// isOpen reports whether a left state has something to continue, and is neither abandoned nor the state of one of some roots. nil stands
// for all roots.
func (k keeper) isOpen(l Left, roots []string) bool {
	if slices.Contains(k.abandoned, l.Former().Location()) {
		return false
	}
	if !l.State.IsKnown() {
		return !l.IsOwn && (l.HasPins() || !l.Values.IsZero())
	}
	// Where the shell completes the address, a root with other variables may have another state.
	return !slices.ContainsFunc(k.holders[placeOf(l.State)], func(e Entry) bool {
		hasIt := l.IsWhole() || l.IsOwn || maps.Equal(e.Values.Variables, l.Values.Variables)
		return hasIt && (roots == nil || slices.Contains(roots, e.Label))
	})
}

// complete adds the roots of its module to the left state of a root that is gone. An environment may be renamed in two steps, with a
// sync between them.
func (k keeper) complete(l Left) Left {
	l.CopyOf = ""
	if moved := k.modules[l.Module]; moved != "" {
		l.Module = moved
	}
	if !l.IsOwn && l.Module != "" {
		l.ContinuedBy = slices.Concat(l.ContinuedBy, k.byModule[l.Module])
	}
	l.ContinuedBy = xslices.Distinct(l.ContinuedBy)
	return l
}

// unite adds a left state to a list, in which each address of a label stands once.
func unite(all []Left, l Left) []Left {
	i := slices.IndexFunc(all, func(other Left) bool { return other.Label == l.Label && other.State == l.State })
	if i < 0 {
		return append(all, l)
	}
	if !slices.Equal(all[i].ContinuedBy, l.ContinuedBy) {
		all[i].ContinuedBy = xslices.Distinct(slices.Concat(all[i].ContinuedBy, l.ContinuedBy))
		all[i].IsOwn = false
	}
	return all
}

func nonEmpty(label string) []string {
	if label == "" {
		return nil
	}
	return []string{label}
}
