package summary

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/printable"
)

// DeletedNote explains the report of a deleted root.
const DeletedNote = "its resources remain, unless another root has taken over its state"

// column is one of the counts.
type column struct {
	name  string
	count func(*tfcli.Counts) int
}

// Columns that are always shown, and those that are shown if a root has such a change.
var (
	usualColumns = []column{
		{"Add", func(c *tfcli.Counts) int { return c.Add }},
		{"Change", func(c *tfcli.Counts) int { return c.Change }},
		{"Replace", func(c *tfcli.Counts) int { return c.Replace }},
		{"Destroy", func(c *tfcli.Counts) int { return c.Destroy }},
	}
	rareColumns = []column{
		{"Import", func(c *tfcli.Counts) int { return c.Import }},
		{"Move", func(c *tfcli.Counts) int { return c.Move }},
		{"Forget", func(c *tfcli.Counts) int { return c.Forget }},
		{"Invoke", func(c *tfcli.Counts) int { return c.Invoke }},
	}
)

func (s Summary) rareColumns() []column {
	return slices.DeleteFunc(slices.Clone(rareColumns), func(c column) bool { return c.count(s.Total) == 0 })
}

// rows returns the table of counts. quote formats text that comes from the user.
func (s Summary) rows(quote func(string) string) [][]string {
	columns := slices.Concat(usualColumns, s.rareColumns())
	header := []string{"Root", "Status"}
	for _, c := range columns {
		header = append(header, c.name)
	}
	rows := [][]string{append(header, "State", "Note")}
	add := func(name, status string, counts *tfcli.Counts, state, note string) {
		row := []string{name, status}
		for _, c := range columns {
			if counts == nil {
				row = append(row, "-")
			} else {
				row = append(row, strconv.Itoa(c.count(counts)))
			}
		}
		rows = append(rows, append(row, state, note))
	}
	for _, label := range s.Deleted {
		add(quote(label), "deleted", nil, "", DeletedNote)
	}
	for _, root := range s.Roots {
		add(quote(root.Label), root.statusText(), root.Counts, quote(root.stateText()), quote(root.noteText()))
	}
	add("Total", "", s.Total, "", "")
	return rows
}

func (r Result) statusText() string {
	if r.Partial {
		return string(r.Status) + " (partial)"
	}
	return string(r.Status)
}

func (r Result) noteText() string {
	notes := []string{r.Checks.String(), r.Note, r.extentText(), r.beforeApplyText()}
	return strings.Join(slices.DeleteFunc(notes, func(text string) bool { return text == "" }), "; ")
}

func (r Result) beforeApplyText() string {
	if len(r.BeforeApply) == 0 {
		return ""
	}
	return "before_apply: " + strings.Join(r.BeforeApply, ", ")
}

func (r Result) extentText() string {
	switch {
	case r.StartsEmpty:
		return "starts from an empty state"
	case r.LosesAll:
		return "loses all its resources"
	}
	return ""
}

func (r Result) stateText() string {
	if r.State.Backend == "" {
		return ""
	}
	return r.State.String()
}

// Table returns the summary for a terminal.
func (s Summary) Table() string {
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	for _, row := range s.rows(printable.Line) {
		fmt.Fprintln(w, strings.Join(row, "\t"))
	}
	_ = w.Flush() // a Builder does not fail
	return trailingSpace.ReplaceAllString(b.String(), "")
}

var trailingSpace = regexp.MustCompile(`(?m) +$`)

// maxMarkdown keeps the summary within the 65,536 characters of a GitHub comment.
const maxMarkdown = 60_000

// Markdown returns the summary for a pull request.
func (s Summary) Markdown() string {
	var b strings.Builder
	total := s.Total
	fmt.Fprintf(&b, "## %d to destroy, %d to replace, %d to change, %d to add", total.Destroy, total.Replace, total.Change, total.Add)
	for _, c := range s.rareColumns() {
		fmt.Fprintf(&b, ", %d to %s", c.count(total), strings.ToLower(c.name))
	}
	b.WriteString("\n")
	if slices.ContainsFunc(s.Roots, func(root Result) bool { return root.Partial }) {
		b.WriteString("\n**Partial:** some plans have -target or a similar flag, and may omit changes.\n")
	}
	if slices.ContainsFunc(s.Roots, func(root Result) bool { return root.Counts == nil }) {
		b.WriteString("\n**Incomplete:** the totals omit the roots that have no counts below.\n")
	}
	if slices.ContainsFunc(s.Roots, func(root Result) bool { return root.Checks.String() != "" }) {
		b.WriteString("\n**Checks:** some plans have failed a check. The notes below name it, and the log has its output.\n")
	}
	if slices.ContainsFunc(s.Roots, func(root Result) bool { return root.LosesAll }) {
		b.WriteString("\n**Total loss:** some plans destroy, replace or forget every resource of their root. The notes below name them.\n")
	}
	table := func(title string, rows [][]string) {
		if len(rows) == 1 {
			return
		}
		fmt.Fprintf(&b, "\n### %s\n\n", title)
		rows = slices.Insert(rows, 1, slices.Repeat([]string{"---"}, len(rows[0])))
		for i, row := range rows {
			line := "| " + strings.Join(row, " | ") + " |\n"
			if i > 1 && b.Len()+len(line) > maxMarkdown {
				fmt.Fprintf(&b, "\n**%d more rows are in %s.**\n", len(rows)-i, JSONFile)
				break
			}
			b.WriteString(line)
		}
	}
	table("Destructive changes", s.changeRows(true))
	table("States that no root has any more", s.orphanRows())
	table("Roots", s.rows(code))
	table("Other changes", s.changeRows(false))
	return b.String()
}

func (s Summary) orphanRows() [][]string {
	rows := [][]string{{"State", "Former root", "Continued by"}}
	for _, orphan := range s.Orphaned {
		rows = append(rows, []string{code(orphan.State.String()), code(orphan.Label), code(orphan.Successor)})
	}
	return rows
}

func (s Summary) changeRows(destructive bool) [][]string {
	rows := [][]string{{"Root", "Action", "Address", "Attributes"}}
	for _, root := range s.Roots {
		for _, c := range root.Changes {
			if c.IsDestructive() == destructive {
				rows = append(rows, []string{code(root.Label), c.Action, code(c.Address), code(strings.Join(c.Attributes, ", "))})
			}
		}
	}
	return rows
}

// code returns text as code in a table cell. Character references keep it from ending the cell or becoming markup.
func code(text string) string {
	if text == "" {
		return ""
	}
	var b strings.Builder
	for _, r := range printable.Line(text) {
		if strings.ContainsRune("&<>|`\\*_[]~$@", r) {
			fmt.Fprintf(&b, "&#%d;", r)
		} else {
			b.WriteRune(r)
		}
	}
	return "<code>" + b.String() + "</code>"
}
