package wrapper

import (
	"slices"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/process"
)

// IsUrgent reports whether Terraform's arguments are a command that must not wait for Bazel: -version, or one of IsUrgentCommand. None of
// these writes a state.
func IsUrgent(args []string, environ process.Env) bool {
	line := lineOf(args, environ)
	return IsUrgentCommand(line.Command) || line.Command == "" && (line.Enabled("version") || line.Enabled("v"))
}

// IsUrgentCommand reports whether name is force-unlock, output, `state list`, `state pull` or version, which must not wait for Bazel.
func IsUrgentCommand(name string) bool {
	return slices.Contains([]string{"force-unlock", "output", "state list", "state pull", "version"}, name)
}

// ForLastResult reports whether a Terraform command may run with settings that may be outdated (Settings.IsLastResult), and returns the
// arguments to use. An urgent command may. So may the init and workspace commands with which Terragrunt or a hook reaches the state, as
// long as they cannot write one. init gains -input=false.
func ForLastResult(args []string, environ process.Env) (_ []string, mayRun bool) {
	c := command{args: args, environ: environ, line: lineOf(args, environ)}
	switch c.line.Command {
	case "init": // without input, init fails instead of offering to migrate a state
		migrates := c.line.Enabled("migrate-state") || c.line.Enabled("force-copy")
		return c.withFlags(tfcli.Option("input", "false")).args, c.purpose() == tfcli.UsesBackend && !migrates
	case "workspace list", "workspace select", "workspace show":
		return args, !writesState(c.line)
	}
	return args, IsUrgent(args, environ)
}

// lineOf parses Terraform's arguments and TF_CLI_ARGS*, without -chdir. It ignores errors.
func lineOf(args []string, environ process.Env) tfcli.CommandLine {
	_, args = cutChdir(args)
	line, _ := tfcli.Parse(args, environ.Get) // the tool reports an invalid TF_CLI_ARGS
	return line
}

// hidingMissing returns the command with each provider of .terraform.lock.hcl hidden that is not installed or not in the mirror, as after a
// pull of a committed file. Terraform would otherwise refuse to run. It is for an urgent command, which starts no provider. Programs that
// Terraform starts inherit TF_REATTACH_PROVIDERS.
func (c command) hidingMissing(dir directory) command {
	var missing []provider.Address
	for _, entry := range dir.lock.Entries {
		if dir.lacks(entry) || findPackage(c.Mirror, entry.Provider, entry.Version.String()) == nil {
			missing = append(missing, entry.Provider)
		}
	}
	if len(missing) > 0 {
		c.environ = c.environ.With(tfcli.ReattachVariable, tfcli.WithPlaceholders(c.environ.Get(tfcli.ReattachVariable), missing))
	}
	return c
}
