package wrapper

import (
	"cmp"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/tfcli"
)

// use says what a command of the tool depends on, and so what must be up to date before it runs.
type use int

const (
	usesNothing       use = iota // such as fmt, or an unknown command
	usesState                    // it needs installed providers at most, and must work in an emergency
	usesPlan                     // it needs the versions with which a plan was saved
	usesConfiguration            // it needs the versions that the commit locks
)

func useOf(line tfcli.CommandLine) use {
	if planFile(line) != "" {
		return usesPlan
	}
	if line.Command == "workspace show" { // which a shell may run for each prompt
		return usesNothing
	}
	switch group, _, _ := strings.Cut(line.Command, " "); group {
	case "force-unlock", "output", "state", "workspace":
		return usesState
	case "apply", "console", "destroy", "get", "graph", "import", "init", "modules", "plan", "providers", "query", "refresh", "show",
		"taint", "test", "untaint", "validate":
		return usesConfiguration
	}
	return usesNothing
}

// planFile returns the saved plan that a command reads, if any.
func planFile(line tfcli.CommandLine) string {
	if slices.Contains([]string{"apply", "graph", "show"}, line.Command) {
		return cmp.Or(line.File(), line.Value("plan"))
	}
	return ""
}

// loadsModules tells the commands of usesState that may load modules and start providers from those that only open the backend.
func loadsModules(line tfcli.CommandLine) bool {
	return strings.HasPrefix(line.Command, "state ") && line.Command != "state list"
}
