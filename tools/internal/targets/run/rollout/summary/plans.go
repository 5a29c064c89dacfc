package summary

import (
	"strings"

	"rules_tf_mirror/tools/internal/format/planview"
	"rules_tf_mirror/tools/internal/support/printable"
)

const (
	maxPlanLine  = 5000 // characters
	linesPerTurn = 40   // fewer say nothing about a plan
)

// gutters has the first characters for which a diff's lines get a color, by terraform's marker.
var gutters = map[string]string{"+": "+", "-": "-", "~": "!"}

// plans returns a collapsed section for each root that has a Diff.
func (s Summary) plans() (sections []section) {
	for _, root := range s.Roots {
		if root.Diff == "" {
			continue
		}
		plan := section{rows: planRows(root), omitted: "\n# Lines omitted: %d. The log has the whole plan.\n"}
		var text []byte
		for _, r := range plan.rows {
			text = append(text, r.text...)
		}
		fence := fenceFor(string(text))
		plan.head = fence + "diff\n"
		plan.tail = fence + "\n"
		plan = collapsed(joinNonEmpty(": ", code(root.Label, maxCell), root.changesText()), plan)
		plan.title = "Plans"
		sections = append(sections, plan)
	}
	return sections
}

// planRows returns the lines of a plan. Those of resources that are destroyed have a higher rank.
func planRows(root Result) (rows []row) {
	isDestroyed := map[string]bool{}
	for _, change := range root.Changes {
		if change.IsDestructive() {
			isDestroyed[change.Address] = true
		}
	}
	current := otherPlan
	counts := map[rank]int{}
	for _, line := range planview.Lines(root.Diff) {
		switch address := line.Address(); {
		case isDestroyed[address]:
			current = destructivePlan
		case address != "", line.IsHeading():
			current = otherPlan
		}
		text := planLine(line.Text)
		if gutter := gutters[line.Marker]; gutter != "" && text[0] == ' ' {
			text = gutter + text[1:]
		}
		rows = append(rows, row{text: text + "\n", rank: current, turn: counts[current] / linesPerTurn})
		counts[current]++
	}
	return rows
}

// planLine keeps the indentation, and IPv6 ranges such as ::/0. A workflow may print the summary, but a command has a name and a second
// "::".
func planLine(text string) string {
	rest := strings.TrimLeft(text, " ")
	if strings.Count(rest, "::") == 1 || strings.HasPrefix(rest, "::/") {
		rest = strings.TrimPrefix(rest, "::")
	}
	return text[:len(text)-len(rest)] + printable.Short(rest, maxPlanLine)
}
