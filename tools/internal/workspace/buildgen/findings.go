package buildgen

import "fmt"

// Findings are what the steps have to tell the user.
type Findings struct {
	Problems []string // what could not be read or generated; other directories are unaffected
	Errors   []string // in directives, and in the environments that they describe
	Warnings []string
}

func (f *Findings) problem(format string, args ...any) {
	f.Problems = append(f.Problems, fmt.Sprintf(format, args...))
}

func (f *Findings) warn(format string, args ...any) {
	f.Warnings = append(f.Warnings, fmt.Sprintf(format, args...))
}
