package fastplan

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
)

// knownFlags neither name another state nor move errors to standard output, unlike `plan -state` and `plan -json`.
var knownFlags = map[string][]string{
	"plan": {
		"compact-warnings", "concise", "consolidate-errors", "consolidate-warnings", "deprecation", "destroy", "detailed-exitcode",
		"exclude", "exclude-file", "generate-config-out", "input", "lock", "lock-timeout", "minimal-refresh", "no-color", "out",
		"parallelism", "refresh", "refresh-only", "replace", "show-sensitive", "target", "target-file", "var", "var-file",
	},
	"show":     {"json", "no-color", "show-sensitive", "var", "var-file"},
	"validate": {"compact-warnings", "json", "no-color", "no-tests", "test-directory"},
}

// OnlyReads reports whether a command is `plan` or `show FILE`. Run and Prepare use the proxies for no other command.
func OnlyReads(line tfcli.CommandLine) bool {
	return line.Command == "plan" || line.Command == "show" && line.File() != ""
}

// check returns why a command must run without the proxies, as far as that is known before any provider starts: the result of
// checkInvocation, CheckRoot or checkRepeatable, or a file for `show` that is encrypted or is no plan.
func (p *Planner) check(line tfcli.CommandLine) error {
	if err := checkInvocation(line, p.facts.Environ); err != nil {
		return err
	}
	if err := CheckRoot(p.facts); err != nil {
		return err
	}
	if err := p.checkRepeatable(line); err != nil {
		return err
	}
	if line.Command == "show" && !tfcli.IsReadablePlan(p.shownFile(line)) {
		return errors.New("the file is encrypted, or is not a plan")
	}
	return nil
}

// checkInvocation returns an error if the command has a flag outside knownFlags, or if TF_LOG* or TF_REATTACH_PROVIDERS is set. A variable
// with an empty value does not count.
func checkInvocation(line tfcli.CommandLine, environ process.Env) error {
	if unknown := line.Without(knownFlags[line.Command]...).Flags; len(unknown) > 0 {
		return fmt.Errorf("-%s is set", unknown[0].Name)
	}
	// terraform would lack the providers' logs, or has attached providers already.
	for _, variable := range environ.Only("TF_LOG", tfcli.ReattachVariable+"=") {
		if name, value, _ := strings.Cut(variable, "="); value != "" {
			return fmt.Errorf("%s is set", name)
		}
	}
	return nil
}

// checkRepeatable returns an error if a second run of the command might not get the same inputs, or could not discard the first run's
// outputs. That is the case if a flag names a pipe or another file that is not regular, and if a plan would prompt for a variable. It also
// fails for an output that is a symbolic link to an existing file, and if a plan's variables cannot be read.
func (p *Planner) checkRepeatable(line tfcli.CommandLine) error {
	for _, f := range line.Only("var-file", "target-file", "exclude-file", "out", "generate-config-out") {
		file := fsutil.Absolute(p.facts.Dir, f.Value)
		isOutput := f.Name == "out" || f.Name == "generate-config-out"
		if IsStream(file) || isOutput && fsutil.Exists(file) && !fsutil.IsRegular(file) { // what goes through a link is not discarded
			return fmt.Errorf("-%s is not a regular file", f.Name)
		}
	}
	if line.Command != "plan" {
		return nil
	}
	variables, err := p.Root.Variables()
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		if v := variables[name]; !v.Assigned && !v.Value.IsKnown() {
			return fmt.Errorf("the variable %q has no value", name)
		}
	}
	return err
}

// IsStream reports whether opening a file twice may give different content: it exists and is not a regular file, or it is /dev/stdin or
// /dev/fd/N. On macOS, the last two keep their offset even if they refer to a regular file.
func IsStream(file string) bool {
	isDescriptor := file == "/dev/stdin" || strings.HasPrefix(file, "/dev/fd/")
	info, err := os.Stat(file)
	return isDescriptor || err == nil && !info.Mode().IsRegular()
}

// checkOverrides returns an error if dev_overrides or TF_REATTACH_PROVIDERS replaces any provider.
func checkOverrides(d Description) error {
	if len(d.Overridden) > 0 {
		return fmt.Errorf("%s has a development override", d.Overridden[0])
	}
	return nil
}

// CheckRoot returns why Terraform must not get TF_REATTACH_PROVIDERS for a root module, or nil. The reasons are a backend that may plan
// remotely, an overridden provider, and any access to a state that may start a program, which would inherit the variable. backends are
// further backends that init may reach. It may read AWS's configuration files, but starts no process.
func CheckRoot(d Description, backends ...config.StateAccess) error {
	if d.Backend.IsHosted() {
		return errors.New("the backend may plan remotely")
	}
	if err := checkOverrides(d); err != nil {
		return err
	}
	for _, access := range slices.Concat(d.Config.Encryption, d.Config.RemoteStates, backends, []config.StateAccess{accessTo(d.Backend)}) {
		if mayStartProgram(access, d.Environ, d.Dir) {
			name := cmp.Or(access.Type, config.RemoteState)
			return fmt.Errorf("%q may start a program to reach a state, which would inherit %s", name, tfcli.ReattachVariable)
		}
	}
	return nil
}
