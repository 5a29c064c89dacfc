package table

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// maxGroups is how many columns fit a terminal beside the sources.
const maxGroups = 6

// Lines returns the table for people. If it has too many groups, each version gets a line with its directories instead.
func (t Table) Lines(tool provider.Tool) []string {
	var lines []string
	if t.isGrouped && len(t.Columns) > maxGroups {
		lines = append(align(t.byVersion(tool)), "", fmt.Sprintf("The directories form %d groups, which are too many for columns. "+
			"To compare some, pass a --root for each column.", len(t.Columns)))
	} else {
		lines = append(align(t.byColumn(tool)), t.describeGroups()...)
	}
	if slices.ContainsFunc(t.Rows, func(r Row) bool { return r.Differs }) {
		lines = append(lines, "", "* marks the rows that differ.")
	}
	for _, r := range t.Rows {
		if r.crossed != nil {
			lines = append(lines, r.title(tool)+" differs between "+strings.Join(r.crossed, " and ")+", although its cells are equal.")
		}
	}
	return lines
}

func (t Table) byColumn(tool provider.Tool) [][]string {
	lines := [][]string{{"  SOURCE"}}
	for _, column := range t.Columns {
		lines[0] = append(lines[0], column.Name)
	}
	for _, r := range t.Rows {
		line := []string{r.title(tool)}
		for _, cell := range r.Cells {
			texts := xslices.Map(cell, func(e Entry) string { return r.show(e.Version) })
			line = append(line, cmp.Or(strings.Join(texts, ", "), "-"))
		}
		lines = append(lines, line)
	}
	return lines
}

func (t Table) describeGroups() []string {
	if !t.isGrouped || len(t.Columns) == 0 {
		return nil
	}
	lines := []string{""}
	for _, column := range t.Columns {
		lines = append(lines, column.Name+": "+printable.Few(column.Roots))
	}
	return lines
}

func (t Table) byVersion(tool provider.Tool) [][]string {
	lines := [][]string{{"  SOURCE", "VERSION", "DIRECTORIES"}}
	for _, r := range t.Rows {
		var all Cell
		for _, e := range slices.Concat(r.Cells...) {
			all = all.with(e.Version, e.Roots...)
		}
		title := r.title(tool)
		for _, e := range all {
			roots := slices.Min(e.Roots)
			if len(e.Roots) > 1 {
				roots += fmt.Sprintf(" and %d more", len(e.Roots)-1)
			}
			lines, title = append(lines, []string{title, r.show(e.Version), roots}), ""
		}
	}
	return lines
}

func (r Row) title(tool provider.Tool) string {
	mark := "  "
	if r.Differs {
		mark = "* "
	}
	return mark + module.Shown(pin.Short(r.Source, tool))
}

// show abbreviates commits and content hashes as --tree does.
func (r Row) show(v Version) string {
	short := func(text string) string { return text[:min(12, len(text))] }
	switch {
	case v.Version == "":
		return strings.TrimSpace(v.Ref + " (not locked)")
	case fact.IsRegistryModule(r.Source): // also true for providers and tools
		return v.Version
	case v.Ref == "", module.IsCommit(v.Ref) && strings.HasPrefix(v.Version, strings.ToLower(v.Ref)):
		return short(v.Version)
	case v.isRelease:
		return v.Ref
	}
	return v.Ref + " (" + short(v.Version) + ")"
}

func align(lines [][]string) []string {
	for i, cells := range lines {
		lines[i] = xslices.Map(cells, printable.Line) // a name may have a tab
	}
	return printable.Align(lines)
}
