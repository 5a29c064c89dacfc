package inventory

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/model/deployment"
)

// ErrMove says that a value of --moved cannot be followed.
var ErrMove = errors.New("invalid --moved")

// Move is a value of --moved: two labels, or the directories of two packages. The location of a left state can stand for its label.
type Move struct{ From, To string }

// ParseMove reads OLD=NEW.
func ParseMove(text string) (Move, error) {
	i := strings.LastIndex(text, "=//") // a location may have = too
	if i < 0 {
		i = strings.Index(text, "=")
	}
	if i <= 0 || i == len(text)-1 {
		return Move{}, fmt.Errorf("%w: %q. Expected OLD=NEW, such as //db:prod=//db:live for a root or //db=//pg for a package", ErrMove, text)
	}
	m := Move{From: text[:i], To: text[i+1:]}
	if m.isOfRoot() {
		m.To = "//" + strings.TrimPrefix(m.To, "//")
		return m, nil
	}
	if strings.Contains(m.From, ":") {
		return Move{}, fmt.Errorf("%w: %q. Name two roots, or two packages", ErrMove, text)
	}
	return Move{From: path.Clean(strings.TrimPrefix(m.From, "//")), To: path.Clean(strings.TrimPrefix(m.To, "//"))}, nil
}

func (m Move) isOfRoot() bool { return strings.Contains(m.To, ":") }

func (c *Comparison) matchNamed(m Move) error {
	count := 0
	for _, root := range c.open() {
		from := m.From
		if !m.isOfRoot() {
			from = deployment.Label(m.From, deployment.Name(root.Label))
		}
		if root.Label != m.To && deployment.Package(root.Label) != m.To {
			continue
		}
		switch records := c.named(from, root); {
		case len(records) > 1:
			return fmt.Errorf("%w: %s has had several states. Name one of them:%s", ErrMove, from, choices(records, root.Label))
		case len(records) == 1:
			c.give(records[0], root, Named)
			count++
		case m.isOfRoot():
			return fmt.Errorf("%w: %s has no record or left state %s", ErrMove, FileName, from)
		}
	}
	switch {
	case count > 0:
		return nil
	case m.isOfRoot():
		return fmt.Errorf("%w: sync finds no root %s, or it is named twice", ErrMove, m.To)
	case !c.mayMeanState(m): // it names a unit, a shared module or a parent, or has been followed already
		return nil
	}
	return fmt.Errorf("%w: no root in %s has the name of one that %s lists in %s. To move a root to another name, give both labels",
		ErrMove, m.To, FileName, m.From)
}

// mayMeanState reports whether the old package of a move has a record, or the new one has a root that could continue a state.
func (c *Comparison) mayMeanState(m Move) bool {
	hasRoot := slices.ContainsFunc(c.roots, func(root Root) bool { return deployment.Package(root.Label) == m.To })
	return slices.ContainsFunc(slices.Concat(c.entries, c.left), func(r *record) bool {
		hasLabel := func(root Root) bool { return root.Label == r.Label }
		return deployment.Package(r.Label) == m.From || hasRoot && (r.isLeft || !slices.ContainsFunc(c.roots, hasLabel))
	})
}

// named returns the records that the old side of a move may mean. An entry that its root still has is the last resort.
//
// A label does not name a root's own former address once that root keeps another. Repeating a move would otherwise undo it.
func (c *Comparison) named(from string, to Root) (records []*record) {
	own := c.own[from]
	if own != nil && !own.isFree() {
		own = nil
	}
	isInUse := func(root Root) bool {
		return root.Label == from && root.HasRule && !root.WouldChange && root.Fits(own.Entry)
	}
	if own != nil && !slices.ContainsFunc(c.roots, isInUse) {
		return []*record{own}
	}
	for _, r := range c.left {
		hasLabel := r.Label == from && !(r.IsOwn && to.HasKept)
		if r.isFree() && (hasLabel || r.Former().Location() == from) {
			records = append(records, r)
		}
	}
	if len(records) == 0 && own != nil {
		return []*record{own}
	}
	return records
}

func choices(records []*record, label string) (text string) {
	for _, r := range records {
		text += "\n    " + flag(r.Former().Location(), label)
	}
	return text
}
