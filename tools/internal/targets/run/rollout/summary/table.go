package summary

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/terminal"
)

// maxQuietRows is how many unchanged roots a terminal lists. More would push the others off the screen.
const maxQuietRows = 10

// tableRow is a row of the table for a terminal.
type tableRow struct {
	label, status string
	style         terminal.Style // of the status
	counts        []string
	changes       string // the counts in words
	state, note   string
}

// arranged is a row in one of the layouts.
type arranged struct {
	cells  []string
	beside string // it follows the cells if there is room, and otherwise goes below
	below  string
}

// layouts lists the forms of the table, the widest first. The narrower ones omit the state, which each plan names.
var layouts = []func(tableRow) arranged{
	func(r tableRow) arranged {
		return arranged{cells: slices.Concat([]string{r.label, r.status}, r.counts, []string{r.state, r.note})}
	},
	func(r tableRow) arranged {
		return arranged{cells: slices.Concat([]string{r.label, r.status}, r.counts), below: r.note}
	},
	func(r tableRow) arranged {
		return arranged{cells: []string{r.label, r.status}, beside: r.changes, below: r.note}
	},
}

// Table returns the summary as text that fits a width. With zero it has all columns and rows, for a log.
func (s Summary) Table(width int, color bool) string {
	remarks := s.encryptionRemarks()
	if open := s.openText(); open != "" {
		remarks = slices.Insert(remarks, 0, open+" once the upstream roots are applied, so the totals are not final.")
	}
	text := s.rowsText(width, color)
	for _, remark := range remarks {
		text += wrap(remark, "", cmp.Or(width, len(remark)))
	}
	return text
}

func (s Summary) rowsText(width int, color bool) string {
	rows := s.tableRows(width > 0)
	if !color {
		for i := range rows {
			rows[i].style = terminal.Plain
		}
	}
	for _, layout := range layouts {
		if text, needed := align(rows, layout, width); width == 0 || needed <= width {
			return text
		}
	}
	return list(rows, width)
}

func (s Summary) tableRows(folds bool) []tableRow {
	columns := slices.Concat(usualColumns, nonZero(rareColumns, s.Total))
	cells := func(counts *tfcli.Counts) (cells []string) {
		for _, c := range columns {
			if counts == nil {
				cells = append(cells, "-")
			} else {
				cells = append(cells, strconv.Itoa(c.count(counts)))
			}
		}
		return cells
	}
	header := tableRow{label: "Root", status: "Status", changes: "Changes", state: "State", note: "Note"}
	for _, c := range columns {
		header.counts = append(header.counts, c.name)
	}
	rows := []tableRow{header}
	roots := s.Roots
	if others := slices.DeleteFunc(slices.Clone(roots), Result.isQuiet); folds && len(roots)-len(others) > maxQuietRows {
		label := fmt.Sprintf("(%d roots)", len(roots)-len(others))
		rows = append(rows, tableRow{label: label, status: string(Unchanged), counts: cells(&tfcli.Counts{})})
		roots = others
	}
	for _, label := range s.Deleted {
		rows = append(rows, tableRow{
			label: printable.Line(label), status: "deleted", style: terminal.Red, counts: cells(nil), note: DeletedNote,
		})
	}
	for _, root := range roots {
		if root.Shown() == mayChange { // zeros would say that it does not
			root.Counts = nil
		}
		rows = append(rows, tableRow{
			label: printable.Line(root.Label), status: root.statusText(), style: root.Shown().Style(), counts: cells(root.Counts),
			changes: root.changesText(), state: printable.Line(root.stateText()), note: printable.Line(root.noteText()),
		})
	}
	return append(rows, tableRow{label: "Total", counts: cells(s.Total), changes: countsText(s.Total)})
}

// align returns the rows in columns, and the width that these need.
func align(rows []tableRow, layout func(tableRow) arranged, width int) (text string, needed int) {
	const gap, statusColumn = 2, 1
	widths := make([]int, len(layout(rows[0]).cells))
	for _, row := range rows {
		for i, cell := range layout(row).cells {
			widths[i] = max(widths[i], length(cell)+gap)
		}
	}
	for _, w := range widths {
		needed += w
	}
	var b strings.Builder
	for n, row := range rows {
		a := layout(row)
		line := ""
		for i, cell := range a.cells {
			padding := strings.Repeat(" ", widths[i]-length(cell))
			if i == statusColumn {
				cell = row.style.Paint(cell)
			}
			line += cell + padding
		}
		if needed+length(a.beside) <= width {
			line += a.beside
		} else {
			a.below = joinNonEmpty("; ", a.beside, a.below)
		}
		b.WriteString(strings.TrimRight(line, " ") + "\n")
		if n > 0 { // not the header
			b.WriteString(wrap(a.below, "  ", width))
		}
	}
	return b.String(), needed - gap
}

// list is the form for labels that leave no room for a second column.
func list(rows []tableRow, width int) string {
	var b strings.Builder
	for _, row := range rows[1:] {
		details := wrap(joinNonEmpty("; ", row.status, row.changes, row.note), "  ", width)
		b.WriteString(wrap(row.label, "", width) + strings.Replace(details, row.status, row.style.Paint(row.status), 1))
	}
	return b.String()
}

// wrap returns indented lines. It breaks a word only if that is longer than a line.
func wrap(text, indent string, width int) string {
	room := max(width-len(indent), 1)
	var b strings.Builder
	for rest := []rune(text); len(rest) > 0; {
		end := min(room, len(rest))
		if end < len(rest) {
			if space := strings.LastIndex(string(rest[:end+1]), " "); space > 0 {
				end = length(string(rest)[:space])
			}
		}
		b.WriteString(indent + printable.Line(string(rest[:end])) + "\n")
		rest = []rune(strings.TrimLeft(string(rest[end:]), " "))
	}
	return b.String()
}

func length(text string) int { return utf8.RuneCountInString(text) }
