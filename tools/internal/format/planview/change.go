package planview

import (
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

var (
	scalar       = stringLiteral.String() + `|-?\d[\w.+-]*`
	scalarChange = lazyregexp.New(`^( += |)(` + scalar + `) -> (` + scalar + `)(.*)$`)
	scalarEntry  = lazyregexp.New(`^((?:` + token.String() + `) += |)(?:` + scalar + `)(.*)$`)
)

// maskChange hides both sides of "a -> b" if either has a secret, as terraform does. The other is usually its previous or next value.
func (m masker) maskChange(text string) string {
	hidden := m.maskValues(text)
	parts := scalarChange.FindStringSubmatch(text)
	if hidden == text || parts == nil || m.maskValues(parts[2]) == m.maskValues(parts[3]) {
		return hidden
	}
	return parts[1] + masked + " -> " + masked + parts[4]
}

// place is what a removed line has in common with the added one that takes its place.
type place struct {
	resource, column int
	name             string // empty in a list and in a heredoc
	isString         bool
}

func placesOf(lines []Line) []place {
	places := make([]place, len(lines))
	resource := 0
	for i, line := range lines {
		if line.Address() != "" || line.IsHeading() {
			resource++
		}
		places[i] = place{resource: resource, column: line.markerAt, isString: line.isString}
		if parts := assignment.FindStringSubmatch(line.Text[line.start:]); parts != nil && !line.isString {
			places[i].name = parts[1]
		}
	}
	return places
}

// withoutPredecessors is maskChange for heredocs, lists and sets, which have a line for each side. texts has the masked lines.
func withoutPredecessors(lines []Line, texts []string) []string {
	places := placesOf(lines)
	gainsSecret := map[place]bool{}
	for i, line := range lines {
		if line.Marker == "+" && texts[i] != line.Text[line.start:] {
			gainsSecret[places[i]] = true
		}
	}
	texts = slices.Clone(texts)
	for i, line := range lines {
		switch {
		case line.Marker != "-", !gainsSecret[places[i]], strings.Contains(texts[i], masked):
		case line.isString:
			texts[i] = masked
		default:
			texts[i] = scalarEntry.ReplaceAllString(texts[i], "${1}"+masked+"${2}")
		}
	}
	return texts
}
