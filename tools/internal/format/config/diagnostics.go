package config

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/printable"
)

func (g *gatherer) report(severity hcl.DiagnosticSeverity, at hcl.Range, format string, args ...any) {
	g.diags = append(g.diags, &hcl.Diagnostic{Severity: severity, Summary: fmt.Sprintf(format, args...), Subject: &at})
}

func (g *gatherer) unreadable(path string, err error) {
	var pathError *fs.PathError
	if errors.As(err, &pathError) {
		err = pathError.Err // without the path, which is shown anyway
	}
	g.report(hcl.DiagError, hcl.Range{Filename: path}, "%v", err)
}

// err returns all errors as one, with a line for each.
func (g *gatherer) err() error {
	if wrong := g.messages(hcl.DiagError); len(wrong) > 0 {
		return errors.New(strings.Join(wrong, "\n"))
	}
	return nil
}

// messages returns all errors or all warnings, by file and line, each once.
func (g *gatherer) messages(severity hcl.DiagnosticSeverity) []string {
	slices.SortFunc(g.diags, func(a, b *hcl.Diagnostic) int {
		return cmp.Or(compareRanges(*a.Subject, *b.Subject), cmp.Compare(a.Summary, b.Summary))
	})
	var all []string
	for _, d := range g.diags {
		if d.Severity != severity {
			continue
		}
		text := g.show(d.Subject.Filename)
		if d.Subject.Start.Line > 0 {
			text = fmt.Sprintf("%s:%d", text, d.Subject.Start.Line)
		}
		all = append(all, printable.Line(text+": "+strings.TrimSuffix(d.Summary+": "+d.Detail, ": ")))
	}
	return slices.Compact(all)
}

func compareRanges(a, b hcl.Range) int {
	return cmp.Or(cmp.Compare(a.Filename, b.Filename), cmp.Compare(a.Start.Line, b.Start.Line),
		cmp.Compare(a.Start.Column, b.Start.Column))
}

// show returns a path as people see it: relative to the base, with slashes.
func (g *gatherer) show(path string) string { return fsutil.Relative(g.Base, path) }
