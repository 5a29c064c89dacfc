package inventory

import (
	"slices"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/moved"
	"rules_tf_mirror/tools/internal/format/stateaddr"
)

// Root is a root that exists now, or that sync is about to write.
type Root struct {
	Entry // as its rule has it; without a rule, as sync would write it

	HasRule     bool
	WouldChange bool // its directive gives it other values than its rule has
	HasKept     bool // its rule has values that sync has kept for it
	IsUnread    bool // its files are excluded, invalid or not checked out, so its address is unknown
}

// Kind says what has happened to a root.
type Kind int

// The kinds.
const (
	New       Kind = iota // perhaps a copy
	Same                  // it equals its own entry, or has only lost its rule
	Edited                // it has other values or another address than its own entry
	Moved                 // it continues the entry of another label
	Named                 // the user has said which entry it continues
	Unchanged             // its rule fits entries that are gone, and stays as it is whichever it continues
	Contested             // the user has to say which entry it continues
	Unread
)

// Match is the result for one root.
type Match struct {
	Kind  Kind
	Entry *Entry // that it continues; nil for New, Unchanged and Contested, and for Unread if it has none
}

// Comparison says which entry each root continues.
type Comparison struct {
	Matches map[string]Match // by label

	roots         []Root
	entries, left []*formerEntry
	own           map[string]*formerEntry // entries, by label
}

// formerEntry is an entry or a left state of the old inventory, with the roots that want it.
type formerEntry struct {
	Left
	isLeft bool

	takenBy   string
	claimedBy []string // the Contested roots
	fittedBy  []string // the Unchanged roots
}

func (r *formerEntry) isFree() bool { return r.takenBy == "" && len(r.claimedBy) == 0 }

// admits reports whether a root may continue a record without being told to. A rule that was left over may have its environment again.
func (r *formerEntry) admits(root Root) bool {
	isBack := root.HasRule && !r.IsOwn && r.Module == root.Module && bazellabel.Name(r.Label) == bazellabel.Name(root.Label)
	return !r.isLeft || isBack || slices.Contains(r.ContinuedBy, root.Label)
}

// mayHaveMoved reports whether a left state names a root of another package. A new root under its label may then be an unrelated one.
func (r *formerEntry) mayHaveMoved() bool {
	return slices.ContainsFunc(r.ContinuedBy, func(label string) bool { return bazellabel.Package(label) != bazellabel.Package(r.Label) })
}

// isReturnOf reports whether a root without a rule is the one that a left state has lost.
func (r *formerEntry) isReturnOf(root Root) bool {
	switch {
	case r.IsOwn, r.Label != root.Label:
		return false
	case !r.mayHaveMoved():
		return true
	}
	// dev was removed while another stack was added, and is back with its address. It is another root only if its whole directory may have
	// moved: no environment has stayed, and one of its name has appeared elsewhere.
	isSibling := func(label string) bool { return bazellabel.Package(label) == bazellabel.Package(r.Label) }
	isNamesake := func(label string) bool { return bazellabel.Name(label) == bazellabel.Name(r.Label) }
	hasStayed := slices.ContainsFunc(r.ContinuedBy, isSibling) || !slices.ContainsFunc(r.ContinuedBy, isNamesake)
	return hasStayed && root.HasAddress(r.State)
}

// Compare takes the steps of the package comment. The error is about a move that names nothing.
func Compare(old Inventory, roots []Root, moves []moved.Move) (*Comparison, error) {
	c := &Comparison{Matches: map[string]Match{}, roots: roots, own: map[string]*formerEntry{}}
	for _, e := range old.Roots {
		c.own[e.Label] = &formerEntry{Entry: e}
		c.entries = append(c.entries, c.own[e.Label])
	}
	for _, left := range old.Left {
		c.left = append(c.left, &formerEntry{Left: left, isLeft: true})
	}
	for _, move := range moves {
		if err := c.matchNamed(move); err != nil {
			return nil, err
		}
	}
	c.matchSame()
	c.matchByRule(c.entries)
	c.matchByLabel()
	c.matchByAddress(c.entries)
	c.matchLeft()
	for _, root := range c.open() {
		c.Matches[root.Label] = Match{Kind: New}
	}
	for _, root := range roots { // the address that --moved replaces is the root's own former one
		if own := c.freeOwn(root); own != nil && c.Matches[root.Label].Kind == Named {
			own.takenBy = root.Label
		}
	}
	return c, nil
}

// CompareAll is Compare without moves.
func CompareAll(old Inventory, roots []Root) *Comparison {
	c, _ := Compare(old, roots, nil) // only a move can fail
	return c
}

// Against compares the same roots with another inventory.
func (c *Comparison) Against(other Inventory) *Comparison { return CompareAll(other, c.roots) }

// open returns the roots on which no step has decided yet.
func (c *Comparison) open() []Root {
	return slices.DeleteFunc(slices.Clone(c.roots), func(root Root) bool {
		_, isDecided := c.Matches[root.Label]
		return isDecided
	})
}

func (c *Comparison) give(r *formerEntry, root Root, kind Kind) {
	r.takenBy = root.Label
	c.Matches[root.Label] = Match{Kind: kind, Entry: &r.Entry}
}

// freeOwn returns the entry under a root's label, unless another root has got it.
func (c *Comparison) freeOwn(root Root) *formerEntry {
	if r := c.own[root.Label]; r != nil && r.isFree() {
		return r
	}
	return nil
}

func (c *Comparison) matchSame() {
	for _, root := range c.open() {
		own := c.freeOwn(root)
		isWanted := func(other Root) bool { return other.WouldChange && other.Label != root.Label && other.Fits(own.Entry) }
		switch {
		case root.IsUnread && own != nil && !root.HasRule && slices.ContainsFunc(c.roots, isWanted): // matchByRule asks
		case root.IsUnread && own != nil && (!root.HasRule || root.spelling().values == own.spelling().values):
			c.give(own, root, Unread)
		case root.IsUnread: // another directory has taken this place, and the move has broken its relative paths
			c.Matches[root.Label] = Match{Kind: Unread}
		case own != nil && root.HasRule && root.Fits(own.Entry):
			c.give(own, root, Same)
		}
	}
}

// group is some free records, and the roots that fit them.
type group struct {
	records []*formerEntry
	roots   []Root
}

// groupBy pairs free records and roots that have one key.
func groupBy[K comparable](records []*formerEntry, roots []Root, key func(Entry) K) (groups []group) {
	var keys []K
	byKey := map[K]group{}
	for _, r := range records {
		if !r.isFree() {
			continue
		}
		k := key(r.Entry)
		if len(byKey[k].records) == 0 {
			keys = append(keys, k)
		}
		byKey[k] = group{records: append(byKey[k].records, r)}
	}
	for _, root := range roots {
		if g := byKey[key(root.Entry)]; slices.ContainsFunc(g.records, func(r *formerEntry) bool { return r.admits(root) }) {
			byKey[key(root.Entry)] = group{g.records, append(g.roots, root)}
		}
	}
	for _, k := range keys {
		g := byKey[k]
		g.records = slices.DeleteFunc(g.records, func(r *formerEntry) bool { return !slices.ContainsFunc(g.roots, r.admits) })
		if len(g.roots) > 0 {
			groups = append(groups, g)
		}
	}
	return groups
}

func (c *Comparison) contest(g group) {
	for _, root := range g.roots {
		c.Matches[root.Label] = Match{Kind: Contested}
		for _, r := range g.records {
			r.claimedBy = append(r.claimedBy, root.Label)
		}
	}
}

// matchByRule finds the roots whose rules have the values and the address of a record.
func (c *Comparison) matchByRule(records []*formerEntry) {
	groups := groupBy(records, slices.DeleteFunc(c.open(), func(root Root) bool { return !root.HasRule }), Entry.spelling)
	if len(groups) == 0 {
		return
	}
	withoutRule := map[string][]Root{} // by package
	stays := map[spelling]bool{}
	for _, root := range c.roots {
		if m, isDecided := c.Matches[root.Label]; m.Kind == Same {
			stays[m.Entry.spelling()] = true
		} else if pkg := bazellabel.Package(root.Label); !isDecided && !root.HasRule {
			withoutRule[pkg] = append(withoutRule[pkg], root)
		}
	}
	var undecided []group
	for _, g := range groups {
		mayBeCopy := g.wouldChange()
		for _, r := range g.records {
			for _, root := range withoutRule[bazellabel.Package(r.Label)] {
				if (mayBeCopy || root.Label == r.Label) && c.mayHaveStayed(root, r) {
					g.roots = append(g.roots, root)
				}
			}
		}
		switch g.decide(stays[g.records[0].spelling()]) {
		case Moved:
			c.give(g.records[0], g.roots[0], Moved)
		case Contested:
			c.contest(g)
		default:
			undecided = append(undecided, g)
		}
	}
	for _, g := range undecided {
		c.leaveUnchanged(g)
	}
}

// mayHaveStayed reports whether a root without a rule, in the package of a record, may continue it although another root's rule fits.
// db was moved to cache and a new db has taken its place, or it was copied to cache and has then lost its rule or renamed its environment.
func (c *Comparison) mayHaveStayed(root Root, r *formerEntry) bool {
	switch {
	case r.isLeft:
		return false
	case root.Label == r.Label:
		return root.IsUnread || !r.Values.IsZero() || root.HasAddress(r.State)
	}
	return !r.Values.IsZero() && c.own[root.Label] == nil
}

func (g group) wouldChange() bool {
	return slices.ContainsFunc(g.roots, func(root Root) bool { return root.WouldChange })
}

// decide asks the user only if the answer would make a difference. anotherStays says that a root which has stayed has the same spelling,
// as when each account has its own bucket and the same keys.
func (g group) decide(anotherStays bool) Kind {
	wouldChange := g.wouldChange()
	wouldShare := g.records[0].namesOneState() && len(g.roots) > len(g.records)
	isPair := len(g.roots) == 1 && len(g.records) == 1
	switch {
	case wouldChange && (!isPair || anotherStays), wouldShare:
		return Contested
	case isPair && (wouldChange || g.records[0].State.IsKnown()):
		return Moved
	}
	return Unchanged // as when a parent moves with several local states
}

func (c *Comparison) leaveUnchanged(g group) {
	var labels []string
	for _, root := range g.roots {
		if decidesByLabel := c.freeOwn(root) != nil && !g.records[0].namesOneState(); root.HasRule && !decidesByLabel {
			c.Matches[root.Label] = Match{Kind: Unchanged}
			labels = append(labels, root.Label)
		}
	}
	for _, r := range g.records {
		r.fittedBy = labels
	}
}

func (c *Comparison) matchByLabel() {
	for _, root := range c.open() {
		switch own := c.freeOwn(root); {
		case own == nil:
		case root.HasRule:
			c.give(own, root, Edited)
		default:
			c.give(own, root, Same)
		}
	}
}

// matchByAddress finds the roots without a rule that are going to have the state of a record.
func (c *Comparison) matchByAddress(records []*formerEntry) {
	roots := slices.DeleteFunc(c.open(), func(root Root) bool { return root.HasRule || !root.IsWhole() })
	for _, g := range groupBy(records, roots, func(e Entry) place { return placeOf(e.State) }) {
		if len(g.roots) > 1 {
			c.contest(g)
		} else { // several records with one address were ways to run one deployment
			c.give(g.records[0], g.roots[0], Moved)
		}
	}
}

// matchLeft lets a change take two syncs. A move may have broken a configuration, or an environment was removed and comes back.
func (c *Comparison) matchLeft() {
	c.matchByRule(c.left)
	gone := slices.DeleteFunc(slices.Clone(c.left), func(r *formerEntry) bool { return !r.isFree() })
	for _, root := range c.open() {
		if i := slices.IndexFunc(gone, func(r *formerEntry) bool { return r.isReturnOf(root) }); i >= 0 && !root.HasRule {
			c.give(gone[i], root, Same)
		}
	}
	c.matchByAddress(c.left)
}

// Reserved returns the entry or left state with an address that is meant for other roots than one, or nil. If sync generated that address,
// the root would get their resources.
func (c *Comparison) Reserved(label string, a stateaddr.Address) *Entry {
	if own := c.Matches[label].Entry; own != nil && own.HasAddress(a) {
		return nil
	}
	for _, r := range c.entries {
		if r.HasAddress(a) && r.IsWhole() && r.takenBy != "" && r.takenBy != label {
			return &r.Entry
		}
	}
	for _, r := range c.left {
		isSame := r.HasAddress(a) && (r.IsWhole() || r.IsOwn || r.Label == label) // another root's shell may supply another bucket
		if isSame && r.takenBy != label && !slices.Contains(c.follow(r.ContinuedBy), label) {
			return &r.Entry
		}
	}
	return nil
}
