package terragrunt

import (
	"errors"
	"io/fs"
)

// Reason says why a value is unknown, or why a block cannot be followed. It is zero if there is nothing to explain.
type Reason struct {
	Kind Kind
	Text string // only for messages, such as get_env("VERSION")

	IsLogin bool // the value is the login in a source's URL, or another argument that may be a token. It must not be committed

	redaction redaction
}

// Kind is what a caller may conclude from a Reason.
type Kind int

const (
	// Unsupported is no sign of a typo: the value depends on get_env or a dependency, say, or exceeds a limit. It also covers a file that
	// is untracked or cannot be parsed, which Unit.Invalid and Stack.Invalid report.
	Unsupported Kind = iota + 1
	// Mistake is what a typo gives, such as an unknown function, a missing file or a cycle.
	Mistake
	// NoValues is the reason in a template that needs the values of a stack file, and so cannot run where it is.
	NoValues
	// OtherParents is a Mistake, unless the file is a template that is meant to be copied below a file such as root.hcl.
	OtherParents
)

func unsupported(text string) Reason { return Reason{Kind: Unsupported, Text: text} }

func mistake(text string) Reason { return Reason{Kind: Mistake, Text: text} }

// IsSet reports whether there is a reason.
func (r Reason) IsSet() bool { return r != Reason{} }

// IsMistake reports whether a typo may be the cause.
func (r Reason) IsMistake() bool { return r.Kind == Mistake || r.Kind == OtherParents }

// After returns the reason as the end of a longer sentence. Redacted keeps the start.
func (r Reason) After(start string) Reason {
	r.Text, r.redaction.start = start+r.Text, start+r.redaction.start
	return r
}

// reasonError carries a Reason out of a function of the configuration.
type reasonError struct {
	Reason
	wrapped error // may be nil
}

func (e reasonError) Error() string { return e.Text }
func (e reasonError) Unwrap() error { return e.wrapped }

// ReasonOf returns the reason for an error of this package.
func ReasonOf(err error) Reason {
	carried, isCarried := errors.AsType[reasonError](err)
	switch {
	case isCarried:
		carried.Text = err.Error()
		return carried.Reason
	case errors.Is(err, fs.ErrNotExist):
		return mistake(err.Error())
	}
	return unsupported(err.Error())
}
