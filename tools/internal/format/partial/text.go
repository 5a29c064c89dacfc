// Package partial finds the known parts of a string that cannot be evaluated in full, such as "${var.environment}/net.tfstate". A value
// of package cty keeps only how such a string begins, and nothing of the branches of a condition.
package partial

import (
	"path"
	"slices"
	"strings"
)

// Text is the known pieces of a string. Between two pieces lies a gap, which may be any text. It has at least one piece.
type Text []string

// unknown is the Text of which nothing is known.
var unknown = Text{"", ""}

// IsComplete reports whether the text has no gap.
func (t Text) IsComplete() bool { return len(t) == 1 }

// Start returns the text before the first gap.
func (t Text) Start() string { return t[0] }

// End returns the text after the last gap.
func (t Text) End() string { return t[len(t)-1] }

// Then returns the text followed by another.
func (t Text) Then(next Text) Text {
	return slices.Concat(t[:len(t)-1], Text{t.End() + next.Start()}, next[1:])
}

// MayEqual reports whether two texts may be one string. If both have gaps, it compares only how they start and end.
func (t Text) MayEqual(other Text) bool {
	switch {
	case other.IsComplete():
		return t.matches(other.Start())
	case t.IsComplete():
		return other.matches(t.Start())
	}
	startsAlike := strings.HasPrefix(t.Start(), other.Start()) || strings.HasPrefix(other.Start(), t.Start())
	return startsAlike && (strings.HasSuffix(t.End(), other.End()) || strings.HasSuffix(other.End(), t.End()))
}

func (t Text) matches(text string) bool {
	rest, isFound := strings.CutPrefix(text, t.Start())
	if t.IsComplete() {
		return text == t.Start()
	}
	for _, piece := range t[1 : len(t)-1] {
		if isFound {
			_, rest, isFound = strings.Cut(rest, piece)
		}
	}
	return isFound && strings.HasSuffix(rest, t.End())
}

// Glob takes a text with a gap for a path. It returns the directory with which that starts, or "", and a pattern below that directory.
func (t Text) Glob() (dir, pattern string) {
	dir, _ = path.Split(t.Start())
	end := t.End()
	if i := strings.LastIndex(end, "./"); i >= 0 { // as in "${var.dir}/../a.json"
		end = end[i+1:]
	}
	if end = strings.TrimSuffix(strings.ReplaceAll(end, "//", "/"), "/"); strings.ContainsAny(end, `*?[{\`) || strings.HasSuffix(end, ".") {
		end = ""
	}
	if name, isWhole := strings.CutPrefix(end, "/"); isWhole {
		return dir, "**/" + name
	}
	return dir, "**/*" + end
}
