// Package tfcli holds what the rules know about the internals of terraform and tofu: their arguments, their plan and
// state files, their backend record and their messages. It starts no process and makes no decision.
package tfcli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/mattn/go-shellwords"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Flags of terraform and tofu that have a value, which may be the next argument. All others are switches.
var (
	inputFlags  = []string{"config", "exclude-file", "plugin-dir", "policies", "state", "target-file", "var-file"}
	outputFlags = []string{"backup", "backup-out", "generate-config-out", "json-into", "junit-xml", "out", "state-out"}
	valueFlags  = slices.Concat(inputFlags, outputFlags, []string{
		"backend-config", "cloud-run", "deprecation", "exclude", "filter", "from", "from-config", "from-module", "id", "invoke",
		"lock-timeout", "lockfile", "module-depth", "override-check", "parallelism", "platform", "replace", "target", "test-directory",
		"type", "var",
	})
)

// Commands whose last argument is a file, and commands that have subcommands.
var (
	fileCommands  = []string{"apply", "show", "state push", "providers mirror"}
	commandGroups = []string{"metadata", "providers", "state", "workspace"}
)

// Parse reads a command line, with what TF_CLI_ARGS and TF_CLI_ARGS_<command> add to it.
func Parse(args []string, getenv func(string) string) (CommandLine, error) {
	line := split(args, false)
	if len(line.Words) > 0 {
		line.Command, line.Words = line.Words[0], line.Words[1:]
	}
	if line.Command == "env" {
		line.Command = "workspace"
	}
	if len(line.Words) > 0 && slices.Contains(commandGroups, line.Command) {
		line.Command, line.Words = line.Command+" "+line.Words[0], line.Words[1:]
	}
	for _, name := range []string{"TF_CLI_ARGS", "TF_CLI_ARGS_" + strings.NewReplacer(" ", "_", "-", "_").Replace(line.Command)} {
		words, err := shellwords.Parse(getenv(name))
		if err != nil {
			return line, fmt.Errorf("%s: %w", name, err)
		}
		more := split(words, true)
		line.Flags = append(more.Flags, line.Flags...)
		line.Words = append(more.Words, line.Words...)
	}
	return line, nil
}

// split separates flags from positional arguments.
func split(args []string, fromEnvironment bool) (line CommandLine) {
	for i := 0; i < len(args); i++ {
		if args[i] == "--" {
			line.Words = append(line.Words, args[i+1:]...)
			break
		}
		isID := len(line.Words) == 2 && line.Words[0] == "import" // which may begin with a hyphen
		if !strings.HasPrefix(args[i], "-") || args[i] == "-" || isID {
			line.Words = append(line.Words, args[i])
			continue
		}
		f := Flag{FromEnvironment: fromEnvironment}
		f.Name, f.Value, f.HasValue = strings.Cut(strings.TrimLeft(args[i], "-"), "=")
		if !f.HasValue && slices.Contains(valueFlags, f.Name) && i+1 < len(args) {
			i++
			f.Value, f.HasValue = args[i], true
		}
		line.Flags = append(line.Flags, f)
	}
	return line
}

// Resolve makes file paths absolute. They are relative to the caller's working directory. TF_CLI_ARGS* is usually
// shared with the plain tool, so its input files may also be relative to the module.
func (l CommandLine) Resolve(caller, module string) CommandLine {
	l.Flags = slices.Clone(l.Flags)
	for i, f := range l.Flags {
		switch {
		case l.namesInput(f) && f.FromEnvironment:
			l.Flags[i].Value = fsutil.Existing(f.Value, caller, module)
		case l.namesInput(f), slices.Contains(outputFlags, f.Name):
			l.Flags[i].Value = fsutil.Absolute(caller, f.Value)
		}
	}
	if file := l.File(); file != "" {
		l.Words = slices.Clone(l.Words)
		l.Words[len(l.Words)-1] = fsutil.Absolute(caller, file)
	}
	return l
}

func (l CommandLine) namesInput(f Flag) bool {
	switch f.Name {
	case "backend-config":
		return !strings.Contains(f.Value, "=")
	case "plan": // a file for graph, and a switch for console
		return l.Command != "console"
	}
	return slices.Contains(inputFlags, f.Name)
}
