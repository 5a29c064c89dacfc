package hclfile

import (
	"cmp"
	"fmt"
	"strings"

	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Fault is what is wrong at one place.
type Fault struct {
	File string // or a directory
	Line int    // 0 if the whole file is meant
	Text string
	Gist string // Text without the other places that it names; empty if it names none
}

// String returns the message, which begins with the place.
func (f Fault) String() string {
	if f.Line > 0 {
		return printable.Line(fmt.Sprintf("%s:%d: %s", f.File, f.Line, f.Text))
	}
	return printable.Line(f.File + ": " + f.Text)
}

// Faults are those of one directory.
type Faults []Fault

// Messages returns one for each fault.
func (all Faults) Messages() (messages []string) {
	return xslices.Map(all, Fault.String)
}

// Gist returns a text that is equal for directories with the same faults in their own lines. A fault of a whole file keeps the file's name.
func (all Faults) Gist() string {
	var lines []string
	for _, f := range all {
		text := cmp.Or(f.Gist, f.Text)
		if f.Line == 0 {
			text = f.File + ": " + text
		}
		lines = append(lines, text)
	}
	return strings.Join(lines, "\n")
}
