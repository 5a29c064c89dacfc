package withmirror

import (
	"path/filepath"

	"rules_tf_mirror/tools/internal/serve/copies/tgcache"
	"rules_tf_mirror/tools/internal/serve/wrapper"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/support/shortcommand"
)

// IsUrgent reports whether a short command should rather run with the last saved settings than wait for Bazel, or fail. That is so for the
// commands of wrapper.IsUrgent, such as output and force-unlock, also through Terragrunt, and for Terragrunt without a command, as with
// --version.
func IsUrgent(s wrapper.Settings, command []string, environ process.Env) bool {
	if !IsTerragrunt(command[0]) {
		return programName(command[0]) == string(s.Tool) && wrapper.IsUrgent(command[1:], environ)
	}
	return !UsesSources(command, environ) || wrapper.IsUrgentCommand(terragruntCommand(command, environ))
}

// UsesSources reports whether command is Terragrunt with any subcommand, and so may download the source of a unit.
func UsesSources(command []string, environ process.Env) bool {
	return IsTerragrunt(command[0]) && terragruntCommand(command, environ) != "" // --version has no name
}

// terragruntCommand returns the name of the command in a Terragrunt command line, such as plan, or "" if it has none.
func terragruntCommand(command []string, environ process.Env) string {
	c, _ := tgcache.ParseCommand(command[1:], "", environ.Get)
	return c.Name
}

// ForLastResult decides how a wrapper or a shim runs command while the settings may be outdated (Settings.IsLastResult); Terragrunt's hooks
// can start any command there. If the command may run with those settings, script is empty and args are its arguments. If it may plan or
// write, script is the path of its short command, which the caller starts instead, and which waits for Bazel.
func ForLastResult(s wrapper.Settings, command []string, environ process.Env) (script string, args []string) {
	name, args, mayRun := programName(command[0]), command[1:], true
	if name == Terragrunt {
		mayRun = IsUrgent(s, command, environ)
	} else if name == string(s.Tool) {
		args, mayRun = wrapper.ForLastResult(args, environ)
	}
	if mayRun {
		return "", args
	}
	return filepath.Join(s.Workspace, shortcommand.Dir, name), command[1:]
}
