package inventory

import (
	"fmt"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Sides are the inventories of a merge. Base is empty if it is unknown.
type Sides struct{ Base, Ours, Theirs Inventory }

// SidesOf reads a file with conflict markers.
func SidesOf(conflict *git.Conflict) (s Sides, err error) {
	if s.Ours, err = Parse(conflict.Ours); err == nil {
		s.Theirs, err = Parse(conflict.Theirs)
	}
	if err != nil {
		return s, fmt.Errorf("%w: line %d has a merge conflict. Take either side, and run sync", ErrInvalid, conflict.Line)
	}
	return s, nil
}

// Merge combines the sides. An entry that fits the rule of its root wins, and otherwise the side that has changed it. The left states of
// both sides stay.
func (s Sides) Merge(roots []Root) Inventory {
	base, ours, theirs := s.Base.byLabel(), s.Ours.byLabel(), s.Theirs.byLabel()
	rules := rulesOf(roots)
	merged := Inventory{Left: slices.Clone(s.Ours.Left)}
	for _, left := range s.Theirs.Left {
		merged.Left = unite(merged.Left, left)
	}
	for _, label := range xslices.Distinct(slices.Concat(slices.Collect(maps.Keys(ours)), slices.Collect(maps.Keys(theirs)))) {
		winner, loser := ours[label], theirs[label]
		if isSame(winner, base[label]) || winner == nil && !isSame(loser, base[label]) {
			winner, loser = loser, winner
		}
		if fits(loser, rules[label]) && !fits(winner, rules[label]) {
			winner, loser = loser, winner
		}
		if winner == nil {
			continue
		}
		merged.Roots = append(merged.Roots, *winner)
		// Each branch has given the root another address, and may have applied it.
		if loser != nil && loser.State.IsKnown() && !winner.HasAddress(loser.State) && !isSame(loser, base[label]) {
			merged.Left = unite(merged.Left, Left{Entry: loser.withoutPins(), ContinuedBy: []string{label}, IsOwn: true})
		}
	}
	return merged.sorted()
}

// Complete returns the file of a working tree in a merge. If that is one side's, it is merged anew. Otherwise Git, the user or an earlier
// sync has merged it, and it only gets the entries that it lacks for a rule.
func (s Sides) Complete(file Inventory, roots []Root) Inventory {
	merged := s.Merge(roots)
	if file.Equal(s.Ours) || file.Equal(s.Theirs) {
		return merged
	}
	completed, rules := Inventory{Roots: slices.Clone(file.Roots), Left: file.Left}, rulesOf(roots)
	for _, e := range merged.Roots {
		if file.Find(e.Label) == nil && fits(&e, rules[e.Label]) {
			completed.Roots = append(completed.Roots, e)
		}
	}
	return completed.sorted()
}

func (v Inventory) byLabel() map[string]*Entry {
	entries := map[string]*Entry{}
	for _, e := range v.Roots {
		entries[e.Label] = &e
	}
	return entries
}

func rulesOf(roots []Root) map[string]*Entry {
	rules := map[string]*Entry{}
	for _, root := range roots {
		if root.HasRule && !root.IsUnread {
			rules[root.Label] = &root.Entry
		}
	}
	return rules
}

func fits(e, rule *Entry) bool { return e != nil && rule != nil && e.Fits(*rule) }

// isSame takes nil for an absent entry.
func isSame(a, b *Entry) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.Fits(*b) && a.HasPinsOf(*b)
}
