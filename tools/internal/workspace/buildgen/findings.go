package buildgen

import (
	"fmt"
	"strings"
)

// Findings are what the steps have to tell the user.
type Findings struct {
	Problems []string // what could not be read or generated; other directories are unaffected
	Errors   []string // in directives, and in the environments that they describe
	Warnings []string

	isUnabridged bool
}

func (f *Findings) problem(format string, args ...any) {
	f.Problems = append(f.Problems, fmt.Sprintf(format, args...))
}

func (f *Findings) warn(format string, args ...any) {
	f.Warnings = append(f.Warnings, fmt.Sprintf(format, args...))
}

// list joins distinct texts. For people, it gives only the first few.
func (f *Findings) list(texts []string) string {
	const most = 6
	if texts = sorted(texts); len(texts) > most && !f.isUnabridged {
		return fmt.Sprintf("%s and %d more (see --json)", strings.Join(texts[:most], ", "), len(texts)-most)
	}
	return strings.Join(texts, ", ")
}
