package inventory

import (
	"slices"
)

// Root is a root that exists now, or that sync is about to write.
type Root struct {
	Entry // as its rule has it; without a rule, as sync would write it

	HasRule     bool
	WouldChange bool // its directive gives it other values than its rule has
	IsUnread    bool // its files are excluded, invalid or not checked out, so only its label is known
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
	Contested             // another root fits the same entry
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

	roots   []Root
	records []*record
	own     map[string]*record // the records that are not left states, by label
}

// record is an entry or a left state of the old inventory.
type record struct {
	Left
	isLeft bool

	takenBy   string
	claimedBy []string // the roots that contest it
	fittedBy  []string // the Unchanged roots that fit it
}

func (r *record) isFree() bool { return r.takenBy == "" && len(r.claimedBy) == 0 }

func (r *record) wantedBy() []string {
	if r.takenBy != "" {
		return []string{r.takenBy}
	}
	return r.claimedBy
}

// Compare takes the steps of the package comment. The error is about a move that names nothing.
func Compare(old Inventory, roots []Root, moves []Move) (*Comparison, error) {
	c := &Comparison{Matches: map[string]Match{}, roots: roots, own: map[string]*record{}}
	for _, e := range old.Roots {
		e.ClaimedBy = nil
		c.own[e.Label] = &record{Left: Left{Entry: e}}
		c.records = append(c.records, c.own[e.Label])
	}
	for _, left := range old.Left {
		left.ClaimedBy = nil
		c.records = append(c.records, &record{Left: left, isLeft: true})
	}
	for _, move := range moves {
		if err := c.matchNamed(move); err != nil {
			return nil, err
		}
	}
	c.matchSame()
	c.matchMoved()
	c.matchByLabel()
	c.matchByAddress()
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

func (c *Comparison) give(r *record, root Root, kind Kind) {
	r.takenBy = root.Label
	c.Matches[root.Label] = Match{Kind: kind, Entry: &r.Entry}
}

func (c *Comparison) contest(records []*record, roots []Root) {
	for _, root := range roots {
		c.Matches[root.Label] = Match{Kind: Contested}
		for _, r := range records {
			r.claimedBy = append(r.claimedBy, root.Label)
		}
	}
}

// freeOwn returns the entry under a root's label, unless another root has got it.
func (c *Comparison) freeOwn(root Root) *record {
	if r := c.own[root.Label]; r != nil && r.isFree() {
		return r
	}
	return nil
}

func (c *Comparison) matchSame() {
	for _, root := range c.open() {
		switch own := c.freeOwn(root); {
		case root.IsUnread && own == nil:
			c.Matches[root.Label] = Match{Kind: Unread}
		case root.IsUnread:
			c.give(own, root, Unread)
		case own != nil && root.HasRule && root.Fits(own.Entry):
			c.give(own, root, Same)
		}
	}
}

// matchMoved looks at the roots and the free records that have one spelling.
func (c *Comparison) matchMoved() {
	records := groupFree(c.records, func(r *record) spelling { return r.spelling() })
	roots := map[spelling][]Root{}
	withoutRule := map[string]Root{}
	for _, root := range c.open() {
		if root.HasRule {
			roots[root.spelling()] = append(roots[root.spelling()], root)
		} else {
			withoutRule[root.Label] = root
		}
	}
	for key, fitting := range roots {
		if len(records[key]) == 0 {
			continue
		}
		// db was copied to cache and lost its BUILD file, or it was moved to cache and a new db has taken its place.
		for _, r := range records[key] {
			root, exists := withoutRule[r.Label]
			if exists && !r.isLeft && (!r.Values.IsZero() || root.HasAddress(r.State)) {
				fitting = append(fitting, root)
			}
		}
		c.matchGroup(records[key], fitting)
	}
}

// groupFree groups the free records. A left state counts only in a group without an entry, which is newer.
func groupFree[K comparable](records []*record, key func(*record) K) map[K][]*record {
	groups := map[K][]*record{}
	for _, r := range records { // the entries come first
		if !r.isFree() {
			continue
		}
		group := groups[key(r)]
		if len(group) == 0 || group[0].isLeft == r.isLeft {
			groups[key(r)] = append(group, r)
		}
	}
	return groups
}

// matchGroup decides on roots that fit some records. It asks the user only if the answer would make a difference.
func (c *Comparison) matchGroup(records []*record, roots []Root) {
	wouldChange := slices.ContainsFunc(roots, func(root Root) bool { return root.WouldChange })
	wouldShare := records[0].namesOneState() && len(roots) > len(records)
	isIdentified := records[0].State.IsKnown() || wouldChange
	switch {
	case len(roots) == 1 && len(records) == 1 && isIdentified:
		c.give(records[0], roots[0], Moved)
	case wouldChange, wouldShare:
		c.contest(records, roots)
	default: // as when a parent moves with several local states
		for _, root := range roots {
			if !root.HasRule || c.freeOwn(root) != nil && !records[0].namesOneState() { // its label decides
				continue
			}
			c.Matches[root.Label] = Match{Kind: Unchanged}
			for _, r := range records {
				r.fittedBy = append(r.fittedBy, root.Label)
			}
		}
	}
}

func (c *Comparison) matchByLabel() {
	byLabel := groupFree(c.records, func(r *record) string { return r.Label })
	for _, root := range c.open() {
		// An environment may be removed, and come back after a sync.
		gone := slices.DeleteFunc(slices.Clone(byLabel[root.Label]), func(r *record) bool { return r.IsOwn })
		switch own := c.freeOwn(root); {
		case own != nil && root.HasRule:
			c.give(own, root, Edited)
		case len(gone) == 1 && !root.HasRule:
			c.give(gone[0], root, Same)
		}
	}
}

func (c *Comparison) matchByAddress() {
	records := groupFree(c.records, func(r *record) place { return placeOf(r.State) })
	roots := map[place][]Root{}
	for _, root := range c.open() {
		if !root.HasRule && root.isWhole() {
			roots[placeOf(root.State)] = append(roots[placeOf(root.State)], root)
		}
	}
	for key, fitting := range roots {
		switch {
		case len(records[key]) == 0:
		case len(fitting) > 1:
			c.contest(records[key], fitting)
		default: // several records with one address were ways to run one deployment
			c.give(records[key][0], fitting[0], Moved)
		}
	}
}
