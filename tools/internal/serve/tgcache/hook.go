package tgcache

import (
	"errors"
	"slices"

	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/serve/refill"
)

// ErrHookEdits stops a command and leaves the copy as it is, because a refill would undo the work of a hook that runs only once.
var ErrHookEdits = errors.New("the copy differs from the locked source in files that an init-from-module hook may have changed")

const hookAdvice = "Make that hook a before_hook of init, so that the unit gets its locked source first"

// mayHaveDownloadHook reports whether a hook may run when Terragrunt downloads the source.
func mayHaveDownloadHook(unit terragrunt.Unit) bool {
	return slices.ContainsFunc(unit.HookCommands, func(command terragrunt.Value) bool {
		return command.Text == "init-from-module" || command.Unknown != ""
	}) || unit.Unread != ""
}

// touchedByHook returns the names that are neither as the last stamp lists them, nor as Git has checked them out.
func (c unitCopy) touchedByHook(old stamp, names []string) []string {
	sinceStamp := names
	if len(names) > 0 && len(old.Files) > 0 {
		sinceStamp = refill.Copy{Dir: c.top, IsConfiguration: func(string) bool { return true }}.Compare(old.Files).Names()
	}
	return slices.DeleteFunc(without(names, old.Own), func(name string) bool {
		return !slices.Contains(sinceStamp, name) || c.isAsCloned(name)
	})
}
