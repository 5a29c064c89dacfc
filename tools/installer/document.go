package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/support/textfile"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// document is a text file of the workspace, edited in memory. What no edit touches keeps its bytes.
type document struct {
	name    string // relative to the workspace, with slashes
	bom     string
	text    string
	changes []string // for the user, one per edit

	wasFormatted bool // it is Starlark that buildifier accepted before the edits
}

// readDocument returns an empty document for a file that does not exist.
func readDocument(dir, name string) (*document, error) {
	content, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if err := textfile.CheckEncoding(content); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	d := &document{name: name, text: string(content)}
	if text, found := strings.CutPrefix(d.text, textfile.BOM); found {
		d.bom = textfile.BOM
		d.text = text
	}
	return d, nil
}

// splice replaces a range of bytes. The new text gets the document's line endings.
func (d *document) splice(start, end int, text string) {
	text = strings.ReplaceAll(text, "\r\n", "\n")
	if strings.Contains(d.text, "\r\n") {
		text = strings.ReplaceAll(text, "\n", "\r\n")
	}
	d.text = d.text[:start] + text + d.text[end:]
}

// add appends lines.
func (d *document) add(lines string) {
	if d.text != "" && !strings.HasSuffix(d.text, "\n") {
		lines = "\n" + lines
	}
	d.splice(len(d.text), len(d.text), lines+"\n")
}

// addParagraph appends lines after an empty one.
func (d *document) addParagraph(lines string) {
	endsEmpty := d.text == "" || strings.HasSuffix(strings.ReplaceAll(d.text, "\r", ""), "\n\n")
	if !endsEmpty {
		lines = "\n" + lines
	}
	d.add(lines)
}

// ensureLine appends a line unless the document has it.
func (d *document) ensureLine(line string) { d.ensureLineAt(line, len(d.text)) }

// ensureLineAt is ensureLine for an offset, which is the start of a line or the end of the document.
func (d *document) ensureLineAt(line string, offset int) {
	if xslices.Any(strings.Lines(d.text), func(existing string) bool { return d.significant(existing) == line }) {
		return
	}
	if offset < len(d.text) {
		d.splice(offset, offset, line+"\n")
	} else {
		d.add(line)
	}
	d.changed("added %s", line)
}

// significant returns a line without the white space that the file's reader disregards. To Git, indentation and a trailing tab are part
// of a pattern.
func (d *document) significant(line string) string {
	if d.name != ".gitignore" {
		return strings.TrimSpace(line)
	}
	return strings.TrimRight(strings.TrimSuffix(strings.TrimSuffix(line, "\n"), "\r"), " ")
}

func (d *document) changed(format string, args ...any) {
	d.changes = append(d.changes, fmt.Sprintf(format, args...))
}

// starlark is a MODULE.bazel or BUILD file. Statements are found in its syntax tree and edited in its text, because printing
// the whole tree would reformat the user's lines.
type starlark struct{ *document }

func readStarlark(dir, name string) (starlark, error) {
	d, err := readDocument(dir, name)
	if err != nil {
		return starlark{}, err
	}
	s := starlark{d}
	if _, err := s.parse(); err != nil {
		return starlark{}, fmt.Errorf("%w. Fix the file and run tools/install again", err)
	}
	s.wasFormatted = s.text == s.formatted()
	return s, nil
}

// formatted returns the text as buildifier would write it.
func (s starlark) formatted() string {
	file, err := build.Parse(s.name, []byte(s.text))
	if err != nil {
		return s.text
	}
	return string(build.Format(file))
}

func (s starlark) parse() (*build.File, error) { return build.ParseDefault(s.name, []byte(s.text)) }

// statements returns nothing for a file that an edit has broken. install parses every file again before it writes any.
func (s starlark) statements() []build.Expr {
	file, err := s.parse()
	if err != nil {
		return nil
	}
	return file.Stmt
}

// call is a statement such as `f(…)`, `x.f(…)` or `variable = f(…)`. An edit of its file invalidates it.
type call struct {
	*build.Rule
	file     starlark
	variable string
}

// calls returns the top-level calls of a file.
func (s starlark) calls() (calls []call) {
	for _, statement := range s.statements() {
		variable := ""
		if assignment, ok := statement.(*build.AssignExpr); ok {
			variable = identifier(assignment.LHS)
			statement = assignment.RHS
		}
		if expression, ok := statement.(*build.CallExpr); ok {
			calls = append(calls, call{Rule: build.NewRule(expression), file: s, variable: variable})
		}
	}
	return calls
}

// freeVariable returns the name, with a suffix if the file already assigns to it.
func (s starlark) freeVariable(name string) string {
	isTaken := func(statement build.Expr) bool {
		assignment, ok := statement.(*build.AssignExpr)
		return ok && identifier(assignment.LHS) == name
	}
	if slices.ContainsFunc(s.statements(), isTaken) {
		return s.freeVariable(name + "_mirror")
	}
	return name
}

// resolve returns the value of a top-level variable, and any other expression as it is.
func (s starlark) resolve(expression build.Expr) build.Expr {
	name := identifier(expression)
	for _, statement := range s.statements() {
		if assignment, ok := statement.(*build.AssignExpr); ok && name != "" && identifier(assignment.LHS) == name {
			return assignment.RHS
		}
	}
	return expression
}

// loadedFrom returns the label of the file that a symbol is loaded from, or "".
func (s starlark) loadedFrom(symbol string) string {
	for _, statement := range s.statements() {
		load, ok := statement.(*build.LoadStmt)
		if ok && slices.ContainsFunc(load.To, func(name *build.Ident) bool { return name.Name == symbol }) {
			return load.Module.Value
		}
	}
	return ""
}

// argument returns an argument that may be given by position or by name, or nil.
func (c call) argument(position int, name string) build.Expr {
	if value := c.Attr(name); value != nil || position >= len(c.Call.List) {
		return value
	}
	return c.Call.List[position]
}

// rewrite applies an edit to a call, and reports whether that changed it. Only then is the call formatted.
func (c call) rewrite(edit func(*build.Rule)) bool {
	start, end := c.Call.Span()
	c.Call.Comments = build.Comments{} // they are outside the span
	before := build.FormatString(c.Call)
	edit(c.Rule)
	after := build.FormatString(c.Call)
	if after != before {
		c.file.splice(start.Byte, end.Byte, after)
	}
	return after != before
}

// remove deletes a call and the end of its line.
func (c call) remove() {
	start, end := c.Call.Span()
	rest := strings.TrimPrefix(strings.TrimPrefix(c.file.text[end.Byte:], "\r"), "\n")
	c.file.text = c.file.text[:start.Byte] + rest
}

func identifier(expression build.Expr) string {
	if name, ok := expression.(*build.Ident); ok {
		return name.Name
	}
	return ""
}

func stringValue(expression build.Expr) string {
	if text, ok := expression.(*build.StringExpr); ok {
		return text.Value
	}
	return ""
}

func quoted(text string) build.Expr { return &build.StringExpr{Value: text} }
