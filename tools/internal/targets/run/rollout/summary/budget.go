package summary

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// maxMarkdown keeps the summary within the 65,536 characters of a GitHub comment, with room for what a workflow adds.
const maxMarkdown = 60_000

// rank says how long a row stays when the summary is too long. The first is the last to be cut.
type rank int

const (
	alarming        rank = iota // failures, destruction, and resources that lose their root
	changedRoot                 // the status of a root that has something to say
	overview                    // the graph
	destructivePlan             // what the plans show of destruction
	otherPlan
	detail
)

// section is a table or a block of text. It is omitted if none of its rows fits.
type section struct {
	title      string // consecutive sections may share it
	head, tail string
	rows       []row
	omitted    string // a format for the number of rows that were cut
}

type row struct {
	text string
	rank rank
	// Rows of one rank take turns, so that a root with a thousand changes does not displace the next root.
	turn  int
	shown bool
}

// frame returns the most that a section needs besides its rows.
func (s *section) frame() int {
	return len(s.title) + len(s.head) + len(s.tail) + len(s.omitted) + len("\n### \n\n\n\n1000000")
}

// choose marks the rows that fit, and reports whether that is all of them.
func choose(sections []section, room int) (isComplete bool) {
	type candidate struct {
		*row
		section int
	}
	var candidates []candidate
	for i, s := range sections {
		for j := range s.rows {
			candidates = append(candidates, candidate{&s.rows[j], i})
		}
	}
	slices.SortStableFunc(candidates, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(a.turn, b.turn))
	})
	isOpen := map[int]bool{}
	for _, c := range candidates {
		if !isOpen[c.section] {
			room -= sections[c.section].frame()
			isOpen[c.section] = true
		}
		if room -= len(c.text); room < 0 {
			return false
		}
		c.shown = true
	}
	return true
}

// write returns the rows that choose has marked.
func write(sections []section) string {
	var b strings.Builder
	title := ""
	for _, s := range sections {
		shown := slices.DeleteFunc(slices.Clone(s.rows), func(r row) bool { return !r.shown })
		if len(shown) == 0 {
			continue
		}
		if s.title != title && s.title != "" {
			fmt.Fprintf(&b, "\n### %s\n", s.title)
		}
		title = s.title
		b.WriteString("\n" + s.head)
		for _, r := range shown {
			b.WriteString(r.text)
		}
		if cut := len(s.rows) - len(shown); cut > 0 {
			fmt.Fprintf(&b, s.omitted, cut)
		}
		b.WriteString(s.tail)
	}
	return b.String()
}
