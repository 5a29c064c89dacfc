package heldlog

import (
	"io"

	"rules_tf_mirror/tools/internal/support/process"
)

// Filter is a writer for a command's output. It edits each piece of text, and passes it on at once, since it may be a prompt. Terraform and
// OpenTofu write a diagnostic in one piece.
type Filter struct {
	Out  io.Writer
	Edit func(string) string
}

func (f Filter) Write(text []byte) (int, error) {
	process.Print(f.Out, f.Edit(string(text)))
	return len(text), nil
}
