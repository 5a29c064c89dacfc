package buildtree

import (
	"bytes"
	"strings"

	"github.com/rogpeppe/go-internal/diff"
)

// Change is a BUILD file that is out of date.
type Change struct {
	Path     string
	Old, New []byte
}

// Diff returns the change in unified format.
func (c Change) Diff() string {
	_, text, _ := strings.Cut(string(diff.Diff(c.Path, c.Old, c.Path, c.New)), "\n")
	return text
}

// WithOldNewlines returns the change with CRLF if the old file has it.
func (c Change) WithOldNewlines() Change {
	if bytes.Contains(c.Old, []byte("\r\n")) {
		c.New = bytes.ReplaceAll(bytes.ReplaceAll(c.New, []byte("\r\n"), []byte("\n")), []byte("\n"), []byte("\r\n"))
	}
	return c
}
