package withmirror

import (
	"path/filepath"

	"rules_tf_mirror/tools/internal/serve/copies/tgcache"
	"rules_tf_mirror/tools/internal/serve/wrapper"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/support/shortcommand"
)

// IsUrgent reports whether a short command would rather use Bazel's last result than wait for a build, or fail.
func IsUrgent(s wrapper.Settings, command []string, environ process.Env) bool {
	if !IsTerragrunt(command[0]) {
		return programName(command[0]) == string(s.Tool) && wrapper.IsUrgent(command[1:], environ)
	}
	return !UsesSources(command, environ) || wrapper.IsUrgentCommand(terragruntCommand(command, environ))
}

// UsesSources reports whether a short command may make Terragrunt download the source of a unit.
func UsesSources(command []string, environ process.Env) bool {
	return IsTerragrunt(command[0]) && terragruntCommand(command, environ) != "" // --version has no name
}

func terragruntCommand(command []string, environ process.Env) string {
	c, _ := tgcache.ParseCommand(command[1:], "", environ.Get)
	return c.Name
}

// ForLastResult returns what a wrapper or a shim runs under Settings.IsLastResult. Terragrunt's hooks can start any command there, and one
// that may plan or write goes back to its short command, which waits for Bazel. script is empty for the others.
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
