package buildtree

import (
	"fmt"
	"strings"

	"rules_tf_mirror/tools/internal/support/printable"
)

// Findings are what the steps have to tell the user.
type Findings struct {
	Problems []string // what could not be read or generated; other directories are unaffected
	Errors   []string // in directives, and in the environments that they describe
	Warnings []string
	Formats  map[string]string // by warning. Warnings with one format are alike

	isUnabridged bool
}

// Problem adds to Problems.
func (f *Findings) Problem(format string, args ...any) {
	f.Problems = append(f.Problems, fmt.Sprintf(format, args...))
}

// Warn adds to Warnings.
func (f *Findings) Warn(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	f.Warnings = append(f.Warnings, text)
	if f.Formats == nil {
		f.Formats = map[string]string{}
	}
	if format != "%s" {
		f.Formats[text] = format
	}
}

// List joins distinct texts. For people, it gives only the first few of a long list.
func (f *Findings) List(texts []string) string { return f.join(texts, ", ", " ") }

// Lines is List with an indented line for each text.
func (f *Findings) Lines(texts []string) string {
	const newline = "\n    "
	return newline + f.join(texts, newline, newline)
}

// Pasteable is Lines without the count of the others, which would be a syntax error in the user's file. The next run offers those.
func (f *Findings) Pasteable(texts []string) string {
	if texts = Sorted(texts); !f.isUnabridged {
		texts, _ = printable.Examples(texts)
	}
	return f.Lines(texts)
}

func (f *Findings) join(texts []string, separator, beforeCount string) string {
	texts = Sorted(texts)
	if examples, more := printable.Examples(texts); more > 0 && !f.isUnabridged {
		return fmt.Sprintf("%s%sand %d more (see --json)", strings.Join(examples, separator), beforeCount, more)
	}
	return strings.Join(texts, separator)
}
