// Package statefile handles the flags -state and -state-out, which name a state file instead of the root's backend.
//
// With a remote backend, terraform ignores them for most commands and works on the live state. So the commands that only need a state
// run in a directory without a backend, and those that would change the live state are refused.
package statefile

import (
	"slices"

	"rules_tf_mirror/tools/internal/format/tfcli"
)

// Handling is what becomes of a command.
type Handling int

// The handlings.
const (
	AsUsual Handling = iota // it runs with the root's backend
	Isolate                 // Run runs it
	Refuse                  // it would bypass a declared backend, or change a state that it does not name
)

// Commands are those that Run supports.
var Commands = []string{"output", "state list", "state mv", "state rm", "state show"}

// Root is what the handling depends on.
type Root struct {
	IsDeclared bool
	IsLocal    bool // its backend
}

// IsNamed reports whether a command has one of the flags.
func IsNamed(line tfcli.CommandLine) bool { return line.HasOption("state", "state-out") }

// Decide returns the handling of a command for which IsNamed holds.
func Decide(root Root, line tfcli.CommandLine) Handling {
	switch {
	case root.IsLocal && !root.IsDeclared: // terraform obeys the flags
		return AsUsual
	case line.Command == "state mv" && !line.Has("state"): // it moves from the live state into a file
		return AsUsual
	case slices.Contains(Commands, line.Command):
		return Isolate
	case root.IsDeclared, line.WritesState():
		return Refuse
	}
	return AsUsual
}
