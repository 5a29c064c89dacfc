package withmirror

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/serve/onpath"
	"rules_tf_mirror/tools/internal/serve/wrapper"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/params"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/support/shell"
)

// UndoCommand is the helper's command that prints Undo.
const UndoCommand = "without-mirror"

// Undo returns the POSIX shell commands that remove what with_mirror has added to PATH, TF_CLI_ARGS_init and MISE_DISABLE_TOOLS. They hold
// the user's own values, so they are only for eval. current is the wrapper that the shell is about to get.
func Undo(environ process.Env, current string) (commands string) {
	own := withoutEarlier(environ, current)
	for _, name := range []string{"PATH", initArguments, miseDisabled} {
		if own.Get(name) != environ.Get(name) {
			commands += fmt.Sprintf("export %s=%s\n", name, shell.Word(own.Get(name)))
		}
	}
	return commands
}

// withoutEarlier returns environ without the items that an earlier with_mirror has added to PATH, TF_CLI_ARGS_init and MISE_DISABLE_TOOLS.
// It learns those items from the settings of the wrappers on PATH, in TG_TF_PATH and at current.
func withoutEarlier(environ process.Env, current string) process.Env {
	flags := environ.Get(initArguments)
	disabled := environ.Get(miseDisabled)
	var dirs []string
	if flags != "" || disabled != "" { // otherwise no settings need to be parsed
		dirs = append(filepath.SplitList(environ.Get("PATH")), filepath.Dir(environ.Get(terragruntTool)), filepath.Dir(current))
	}
	for _, dir := range slices.Compact(slices.Sorted(slices.Values(dirs))) {
		if settings, found := settingsIn(dir); found {
			flags = without(flags, " ", flagsOf(settings))
			disabled = without(disabled, ",", miseNames(settings))
		}
	}
	if disabled != environ.Get(miseDisabled) { // an unset variable stays so
		environ = environ.With(miseDisabled, disabled)
	}
	return environ.With("PATH", onpath.WithoutOurs(environ.Get("PATH"))).With(initArguments, flags)
}

// settingsIn reads the settings of the wrapper or shim that with_mirror has installed in dir. found is false for any other directory.
func settingsIn(dir string) (settings wrapper.Settings, found bool) {
	if !onpath.IsOurs(dir) {
		return settings, false
	}
	for _, name := range fsutil.Names(dir) { // if the cache is gone, its flags stay, with a warning
		var file struct{ Wrapper *wrapper.Settings }
		if strings.HasSuffix(name, params.Suffix) {
			fsutil.LoadJSON(filepath.Join(dir, name), &file) // in another format, it still reads the members that fit
		}
		if file.Wrapper != nil {
			return *file.Wrapper, true
		}
	}
	return settings, false
}

// flagsOf returns each -plugin-dir flag that with_mirror may have added to TF_CLI_ARGS_init for these settings. Their packages need not
// exist anymore.
func flagsOf(settings wrapper.Settings) []string {
	flags := []string{wrapper.PluginDirFlag(settings.EmptyDir)}
	for _, p := range settings.Mirror.Packages {
		flags = append(flags, wrapper.PluginDirFlag(filepath.Join(filepath.Dir(p.Stamp), "mirror")))
	}
	return flags
}

// without removes every occurrence of items from list, whose elements are joined by separator. It does not split the list, so that the
// other elements keep their quoting.
func without(list, separator string, items []string) string {
	list = separator + list + separator
	for _, item := range items {
		for enclosed := separator + item + separator; strings.Contains(list, enclosed); {
			list = strings.ReplaceAll(list, enclosed, separator)
		}
	}
	return strings.TrimSuffix(strings.TrimPrefix(list, separator), separator)
}
