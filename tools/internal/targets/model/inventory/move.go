package inventory

import (
	"fmt"
	"slices"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/moved"
)

func (c *Comparison) matchNamed(m moved.Move) error {
	count := 0
	for _, root := range c.open() {
		from := m.From
		if !m.IsOfRoot() {
			from = bazellabel.Of(m.From, bazellabel.Name(root.Label))
		}
		if root.Label != m.To && bazellabel.Package(root.Label) != m.To {
			continue
		}
		switch records := c.named(from, root); {
		case len(records) > 1:
			return fmt.Errorf("%w: %s has had several states. Name one of them:%s", moved.ErrInvalid, from, choices(records, root.Label))
		case len(records) == 1:
			c.give(records[0], root, Named)
			count++
		case m.IsOfRoot():
			return fmt.Errorf("%w: %s has no record or left state %s", moved.ErrInvalid, FileName, from)
		}
	}
	switch {
	case count > 0:
		return nil
	case m.IsOfRoot():
		return fmt.Errorf("%w: sync finds no root %s, or it is named twice", moved.ErrInvalid, m.To)
	case !c.mayMeanState(m): // it names a unit, a shared module or a parent, or has been followed already
		return nil
	}
	return fmt.Errorf("%w: no root in %s has the name of one that %s lists in %s. To move a root to another name, give both labels",
		moved.ErrInvalid, m.To, FileName, m.From)
}

// mayMeanState reports whether the old package of a move has a record, or the new one has a root that could continue a state.
func (c *Comparison) mayMeanState(m moved.Move) bool {
	hasRoot := slices.ContainsFunc(c.roots, func(root Root) bool { return bazellabel.Package(root.Label) == m.To })
	return slices.ContainsFunc(slices.Concat(c.entries, c.left), func(r *formerEntry) bool {
		hasLabel := func(root Root) bool { return root.Label == r.Label }
		return bazellabel.Package(r.Label) == m.From || hasRoot && (r.isLeft || !slices.ContainsFunc(c.roots, hasLabel))
	})
}

// named returns the records that the old side of a move may mean. An entry that its root still has is the last resort.
//
// A label does not name a root's own former address once that root keeps another. Repeating a move would otherwise undo it.
func (c *Comparison) named(from string, to Root) (records []*formerEntry) {
	own := c.own[from]
	if own != nil && !own.isFree() {
		own = nil
	}
	isInUse := func(root Root) bool {
		return root.Label == from && root.HasRule && !root.WouldChange && root.Fits(own.Entry)
	}
	if own != nil && !slices.ContainsFunc(c.roots, isInUse) {
		return []*formerEntry{own}
	}
	for _, r := range c.left {
		hasLabel := r.Label == from && !(r.IsOwn && to.HasKept)
		if r.isFree() && (hasLabel || r.Former().Location() == from) {
			records = append(records, r)
		}
	}
	if len(records) == 0 && own != nil {
		return []*formerEntry{own}
	}
	return records
}

func choices(records []*formerEntry, label string) (text string) {
	for _, r := range records {
		text += "\n    " + flag(r.Former().Location(), label)
	}
	return text
}
