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

// Undo returns the commands that take what with_mirror has added out of a POSIX shell's lists. They hold the user's own values, so
// they are only for eval. current is the wrapper that the shell is about to get.
func Undo(environ process.Env, current string) (commands string) {
	own := withoutEarlier(environ, current)
	for _, name := range []string{"PATH", initArguments, miseDisabled} {
		if own.Get(name) != environ.Get(name) {
			commands += fmt.Sprintf("export %s=%s\n", name, shell.Word(own.Get(name)))
		}
	}
	return commands
}

// withoutEarlier returns an environment whose lists have only the user's items. The settings of the wrappers that the environment
// names are the record of what with_mirror has added.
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

// flagsOf returns each flag that with_mirror may have set for a wrapper. Its packages need not exist anymore.
func flagsOf(settings wrapper.Settings) []string {
	flags := []string{wrapper.PluginDirFlag(settings.EmptyDir)}
	for _, p := range settings.Mirror.Packages {
		flags = append(flags, wrapper.PluginDirFlag(filepath.Join(filepath.Dir(p.Stamp), "mirror")))
	}
	return flags
}

// without does not split the list, so that the other items keep their quoting.
func without(list, separator string, items []string) string {
	list = separator + list + separator
	for _, item := range items {
		for enclosed := separator + item + separator; strings.Contains(list, enclosed); {
			list = strings.ReplaceAll(list, enclosed, separator)
		}
	}
	return strings.TrimSuffix(strings.TrimPrefix(list, separator), separator)
}
