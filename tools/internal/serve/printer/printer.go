// Package printer prints the messages of with_mirror's wrapper and shims. A message has a severity, which decides its stream, its prefix,
// and whether --quiet omits it.
//
// The output of Terraform, Terragrunt and providers is not ours, and does not pass through here.
package printer

import (
	"fmt"
	"io"

	"rules_tf_mirror/tools/internal/support/printable"
)

// Severity says how much a message matters.
type Severity int

// The values of Severity, from the least to the most important.
const (
	Progress  Severity = iota // a step of init, which is printed among Terraform's own steps on standard output
	Note                      // something has changed, such as a version
	Warning                   // the command goes on, but may not do what the user expects
	Error                     // why the command fails, and the cure
	OfState                   // a local state was restored or replaced. No later run repeats that, so even --quiet shows it
	Requested                 // the user has asked for this text, as with a variable that explains fast plans
)

var prefixes = [...]string{
	Progress: "- ", Note: "tfmirror: ", Warning: "tfmirror: warning: ", Error: "tfmirror: ", OfState: "tfmirror: ", Requested: "",
}

// Printer prints the messages of one command.
type Printer struct {
	Stdout, Stderr io.Writer
	Least          Severity // less important messages are omitted

	// IsStderrForErrors says that the caller labels each line of standard error as an error, and shows Stdout, where notes then go.
	IsStderrForErrors bool
}

// Shows reports whether messages of a severity are printed.
func (p *Printer) Shows(severity Severity) bool { return severity >= p.Least }

// Print writes a message, which may have several lines, and may quote text from outside.
func (p *Printer) Print(severity Severity, format string, args ...any) {
	if !p.Shows(severity) {
		return
	}
	stream := p.Stderr
	if severity == Progress || severity == Note && p.IsStderrForErrors {
		stream = p.Stdout
	}
	fmt.Fprintln(stream, prefixes[severity]+printable.Lines(fmt.Sprintf(format, args...)))
}
