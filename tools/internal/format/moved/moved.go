// Package moved reads the flag --moved, by which a user says where a directory or a root has gone.
package moved

import (
	"errors"
	"fmt"
	"path"
	"strings"
)

// ErrInvalid says that a value of --moved cannot be followed.
var ErrInvalid = errors.New("invalid --moved")

// Move is a value of --moved: two labels, or the directories of two packages. The location of a left state can stand for its label.
type Move struct{ From, To string }

// Parse reads OLD=NEW.
func Parse(text string) (Move, error) {
	i := strings.LastIndex(text, "=//") // a location may have = too
	if i < 0 {
		i = strings.Index(text, "=")
	}
	if i <= 0 || i == len(text)-1 {
		return Move{}, fmt.Errorf("%w: %q. Expected OLD=NEW, such as //db:prod=//db:live for a root or //db=//pg for a package", ErrInvalid, text)
	}
	m := Move{From: text[:i], To: text[i+1:]}
	if m.IsOfRoot() {
		m.To = "//" + strings.TrimPrefix(m.To, "//")
		return m, nil
	}
	if strings.Contains(m.From, ":") {
		return Move{}, fmt.Errorf("%w: %q. Name two roots, or two packages", ErrInvalid, text)
	}
	return Move{From: path.Clean(strings.TrimPrefix(m.From, "//")), To: path.Clean(strings.TrimPrefix(m.To, "//"))}, nil
}

// IsOfRoot reports whether the move names a root instead of a package.
func (m Move) IsOfRoot() bool { return strings.Contains(m.To, ":") }
