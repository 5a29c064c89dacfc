// Package planview shows a plan to people. It takes the text that terraform and tofu print with -no-color, finds the plan in
// it, masks copies of sensitive values, and restores the colors.
//
// Colors are added here, because values can contain escape sequences too, and because saved logs have none.
package planview

import (
	"strings"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// Line is a line of a plan.
type Line struct {
	Text   string
	Marker string // the action, such as "+" or "-/+"; empty if there is none

	markerAt int
	start    int  // where the text after the indentation and the marker begins
	isString bool // it is inside a heredoc
}

var (
	marker        = lazyregexp.New(`^ *(-/\+|\+/-|\./\+|\+/\.|<=|[-+~.]) `)
	beginsHeredoc = lazyregexp.New(`<<-EOT( # forces replacement)?$`)
)

// Scanner reads the lines of one text in order. It tells markers from the hyphens of a YAML list in a heredoc.
type Scanner struct {
	heredoc int // the column of the attribute whose heredoc is open, or zero
}

// Next reads a line.
func (s *Scanner) Next(text string) Line {
	const markerOffset, contentOffset = 2, 4 // from the attribute of a heredoc
	line := Line{Text: text, start: indentation(text)}
	line.isString = s.heredoc > 0 && (line.start > s.heredoc || line.start == len(text))
	mayHaveMarker := !line.isString || line.start == s.heredoc+markerOffset
	if at := marker.FindStringSubmatchIndex(text); at != nil && mayHaveMarker {
		line.Marker = text[at[2]:at[3]]
		line.markerAt = at[2]
		line.start = at[1]
	}
	switch {
	case line.isString:
		line.start = min(s.heredoc+contentOffset, line.start)
	case beginsHeredoc.MatchString(text):
		s.heredoc = line.start
	default:
		s.heredoc = 0
	}
	return line
}

func indentation(text string) int { return len(text) - len(strings.TrimLeft(text, " ")) }

// Lines reads a whole text.
func Lines(text string) (lines []Line) {
	var s Scanner
	for line := range strings.Lines(text) {
		lines = append(lines, s.Next(strings.TrimSuffix(line, "\n")))
	}
	return lines
}

var resourceHeading = lazyregexp.New(`^ {1,2}# ((?:[^\s"(]|"(?:[^"\\]|\\.)*")+) `)

// Address returns the resource whose change begins with this line. It is empty for other lines.
func (l Line) Address() string {
	if match := resourceHeading.FindStringSubmatch(l.Text); match != nil && strings.Contains(match[1], ".") { // not "Warning:"
		return match[1]
	}
	return ""
}

// IsHeading reports whether the line begins a part of the plan, such as its totals or its outputs.
func (l Line) IsHeading() bool { return l.Text != "" && l.start == 0 }
