package git

import (
	"bytes"
	"cmp"
	"strings"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// Unresolved describes a conflict that only the user can resolve.
const Unresolved = "unresolved merge conflict; resolve it, and run this command again"

// Conflict is a file with conflict markers.
type Conflict struct {
	Line         int    // of the first marker
	Ours, Theirs []byte // the whole file, with that side of each conflict

	labels map[byte]string // by marker
}

// IsFrom reports for each side whether its marker names a path, which is relative to the top of the repository. Git names the paths only
// if it has taken the file for a renamed one.
func (c *Conflict) IsFrom(path string) (ours, theirs bool) {
	return strings.HasSuffix(c.labels['<'], ":"+path), strings.HasSuffix(c.labels['>'], ":"+path)
}

var marker = lazyregexp.New(`^(<{7,}|\|{7,}|={7,}|>{7,})(\s|$)`)

// FindConflict splits a text at its conflict markers, in any conflict style. It is nil if there is no complete conflict.
func FindConflict(text []byte) *Conflict {
	const outside, ours, theirs = '>', '<', '=' // each section is named after the marker that begins it
	c := Conflict{labels: map[byte]string{}}
	section := byte(outside)
	number := 0
	for line := range bytes.Lines(text) {
		number++
		if marker.Match(line) && (section != outside || line[0] == ours) {
			section = line[0]
			c.labels[section] = string(bytes.TrimSpace(line))
			c.Line = cmp.Or(c.Line, number)
			continue
		}
		if section == outside || section == ours {
			c.Ours = append(c.Ours, line...)
		}
		if section == outside || section == theirs {
			c.Theirs = append(c.Theirs, line...)
		}
	}
	if c.Line == 0 || section != outside {
		return nil
	}
	return &c
}
