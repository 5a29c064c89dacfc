package tfcli

import (
	"cmp"
	"slices"
	"strings"
)

// Use says what a command depends on.
type Use string

// The values of Use.
const (
	UsesNothing       Use = ""              // such as fmt, or an unknown command
	UsesBackend       Use = "backend"       // it starts no provider, and its result depends on no version
	UsesState         Use = "state"         // it loads the modules, and may start providers, but only to show or edit the state
	ShowsPlan         Use = "show-plan"     // it needs the versions with which a plan was saved
	AppliesPlan       Use = "apply-plan"    // likewise, and it runs the files of the modules
	UsesConfiguration Use = "configuration" // it installs or evaluates the configuration
)

// Use classifies the command.
func (l CommandLine) Use() Use {
	if l.PlanFile() != "" {
		if l.Command == "apply" {
			return AppliesPlan
		}
		return ShowsPlan
	}
	switch l.Command {
	case "workspace show": // which a shell may run for each prompt
		return UsesNothing
	case "state list", "state pull":
		return UsesBackend
	case "providers schema": // which an editor runs, from a shell that it cannot renew
		return UsesState
	}
	switch group, _, _ := strings.Cut(l.Command, " "); group {
	case "force-unlock", "output", "workspace":
		return UsesBackend
	case "show", "state":
		return UsesState
	case "apply", "console", "destroy", "get", "graph", "import", "init", "modules", "plan", "providers", "query", "refresh",
		"taint", "test", "untaint", "validate":
		return UsesConfiguration
	}
	return UsesNothing
}

// PlanFile returns the saved plan that the command reads, if any.
func (l CommandLine) PlanFile() string {
	if slices.Contains([]string{"apply", "graph", "show"}, l.Command) {
		return cmp.Or(l.File(), l.Value("plan"))
	}
	return ""
}

// NeedsPlan is true for the commands that read a saved plan.
func (u Use) NeedsPlan() bool { return u == ShowsPlan || u == AppliesPlan }

// IsPassive is true for the commands that may run between a plan and its apply, and need nothing newer than that plan did.
func (u Use) IsPassive() bool { return u == UsesBackend || u == ShowsPlan }

// RunsModules is true for the commands that install, evaluate or apply the code of modules.
func (u Use) RunsModules() bool { return u == UsesConfiguration || u == AppliesPlan }
