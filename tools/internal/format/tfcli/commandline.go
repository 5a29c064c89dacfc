package tfcli

import (
	"slices"
	"strconv"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
)

// PlanningFlags are the flags that affect the content of a plan.
var PlanningFlags = []string{
	"destroy", "exclude", "exclude-file", "invoke", "minimal-refresh", "refresh", "refresh-only", "replace", "target", "target-file",
	"var", "var-file",
}

// TargetingFlags are the planning flags that limit a plan to a part of the configuration.
var TargetingFlags = []string{"exclude", "exclude-file", "invoke", "target", "target-file"}

// ExitChanges is the exit code of `plan -detailed-exitcode` for a plan with changes.
const ExitChanges = 2

// CommandLine is one command for terraform. Its methods return copies.
type CommandLine struct {
	Command string   // such as "plan" or "state push"; empty if there are only flags
	Flags   []Flag   // those of TF_CLI_ARGS* first, as the tools order them
	Words   []string // positional arguments
}

// Flag is one flag, named without its hyphen.
type Flag struct {
	Name, Value     string
	HasValue        bool
	FromEnvironment bool // it is in TF_CLI_ARGS*
}

// Command returns a command line without flags.
func Command(name string, words ...string) CommandLine {
	return CommandLine{Command: name, Words: words}
}

// Switch returns a flag without a value.
func Switch(name string) Flag { return Flag{Name: name} }

// Option returns a flag with a value.
func Option(name, value string) Flag { return Flag{Name: name, Value: value, HasValue: true} }

// File returns the file that the command is about, such as a saved plan.
func (l CommandLine) File() string {
	if len(l.Words) == 0 || !slices.Contains(fileCommands, l.Command) {
		return ""
	}
	return l.Words[len(l.Words)-1]
}

// Only returns the flags with these names.
func (l CommandLine) Only(names ...string) []Flag {
	return slices.DeleteFunc(slices.Clone(l.Flags), func(f Flag) bool { return !slices.Contains(names, f.Name) })
}

// Value returns the value of the flag that wins. It is empty if there is none.
func (l CommandLine) Value(name string) (value string) {
	for _, f := range l.Only(name) {
		value = f.Value
	}
	return value
}

// Has reports whether there is a flag with one of these names.
func (l CommandLine) Has(names ...string) bool { return len(l.Only(names...)) > 0 }

// HasOption is Has for flags with a value, which may be empty. The -state of `tofu show` is a switch.
func (l CommandLine) HasOption(names ...string) bool {
	return slices.ContainsFunc(l.Only(names...), func(f Flag) bool { return f.HasValue })
}

// Enabled reports whether a switch is on.
func (l CommandLine) Enabled(name string) (on bool) {
	for _, f := range l.Only(name) {
		on, _ = strconv.ParseBool(strings.TrimSpace(f.Value))
		on = on || f.Value == "" // from 1.13, tofu takes -destroy= for -destroy
	}
	return on
}

// Disabled reports whether a switch is explicitly off.
func (l CommandLine) Disabled(name string) bool { return l.Has(name) && !l.Enabled(name) }

// Typed removes the flags of TF_CLI_ARGS*.
func (l CommandLine) Typed() CommandLine {
	l.Flags = slices.DeleteFunc(slices.Clone(l.Flags), func(f Flag) bool { return f.FromEnvironment })
	return l
}

// Without removes the flags with these names.
func (l CommandLine) Without(names ...string) CommandLine {
	l.Flags = slices.DeleteFunc(slices.Clone(l.Flags), func(f Flag) bool { return slices.Contains(names, f.Name) })
	return l
}

// With adds flags that win over the existing ones.
func (l CommandLine) With(flags ...Flag) CommandLine {
	l.Flags = slices.Concat(l.Flags, flags)
	return l
}

// WithDefaults adds flags that the existing ones override.
func (l CommandLine) WithDefaults(flags ...Flag) CommandLine {
	l.Flags = slices.Concat(flags, l.Flags)
	return l
}

// VariableArguments returns the -var and -var-file flags, in order.
func (l CommandLine) VariableArguments() (arguments []config.Argument) {
	for _, f := range l.Flags {
		switch f.Name {
		case "var":
			arguments = append(arguments, config.Argument{Assignment: f.Value})
		case "var-file":
			arguments = append(arguments, config.Argument{File: f.Value})
		}
	}
	return arguments
}

// Plans reports whether the command evaluates the configuration anew.
func (l CommandLine) Plans() bool {
	return l.File() == "" && slices.Contains([]string{"apply", "console", "destroy", "import", "plan", "query", "refresh"}, l.Command)
}

// PlansOrApplies is Plans, and also true for applying a plan file.
func (l CommandLine) PlansOrApplies() bool { return l.Plans() || l.Command == "apply" }

// Applies reports whether the command changes resources, with or without a plan file.
func (l CommandLine) Applies() bool { return l.Command == "apply" || l.Command == "destroy" }

// RunsScripts reports whether the command may run a module's provisioners, or store what its data sources have run. A plan does neither.
func (l CommandLine) RunsScripts() bool {
	return l.Applies() || slices.Contains([]string{"import", "refresh", "test"}, l.Command)
}

// Destroys reports whether the command plans to destroy.
func (l CommandLine) Destroys() bool { return l.Command == "destroy" || l.Enabled("destroy") }

// WritesState reports whether the command may write the state of the selected workspace.
func (l CommandLine) WritesState() bool {
	return slices.Contains([]string{
		"apply", "destroy", "import", "refresh", "state mv", "state push", "state replace-provider", "state rm", "taint", "untaint",
	}, l.Command)
}

// ManagesWorkspaces reports whether it is a `workspace` command.
func (l CommandLine) ManagesWorkspaces() bool { return strings.HasPrefix(l.Command, "workspace") }

// SelectsWorkspace reports whether the command makes a workspace the current one.
func (l CommandLine) SelectsWorkspace() bool {
	return l.Command == "workspace select" || l.Command == "workspace new"
}

// ChoosesState reports whether the command sets the backend or the workspace.
func (l CommandLine) ChoosesState() bool {
	return l.Command == "init" && !l.Disabled("backend") || l.SelectsWorkspace()
}

// TakesStaticVariables reports whether a command that does not plan accepts the variables that init needs.
func (l CommandLine) TakesStaticVariables(tool provider.Tool) bool {
	if tool == provider.OpenTofu {
		return l.Command != "metadata functions"
	}
	return slices.Contains([]string{
		"get", "graph", "init", "modules", "providers", "providers mirror", "providers schema", "show", "state mv", "state pull",
		"state push", "state replace-provider", "state rm", "taint", "validate",
	}, l.Command)
}

// Args returns the arguments for the process.
func (l CommandLine) Args() []string {
	args := strings.Fields(l.Command)
	for _, f := range l.Flags {
		// tofu 1.13 trims "-var=a=b ", but no separate value. Flags without a command keep one form, which saved plans have recorded.
		wouldBeTrimmed := f.Value != strings.TrimSpace(f.Value) && slices.Contains(valueFlags, f.Name)
		switch {
		case !f.HasValue:
			args = append(args, "-"+f.Name)
		case wouldBeTrimmed && l.Command != "":
			args = append(args, "-"+f.Name, f.Value)
		default:
			args = append(args, "-"+f.Name+"="+f.Value)
		}
	}
	if slices.ContainsFunc(l.Words, isFlag) {
		args = append(args, "--")
	}
	return append(args, l.Words...)
}
