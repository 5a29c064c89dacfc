package tgcache

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/support/process"
)

// withGlobalSettings returns environ with GIT_CONFIG_GLOBAL set to a new file in scratch. That file includes the user's global files, and
// repeats the url.* and protocol.* entries of settings. It omits a global file that the user may not read.
//
// From 1.2.3, Terragrunt promises only the global and the system settings to `git ls-remote`. GIT_CONFIG_COUNT still has all settings,
// because only that wins over those of a repository.
func withGlobalSettings(environ process.Env, settings [][2]string, scratch string) (process.Env, error) {
	quote := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`).Replace
	var text strings.Builder
	for _, file := range slices.DeleteFunc(globalSettingsFiles(environ), isDenied) { // Git skips a missing one
		fmt.Fprintf(&text, "[include]\n\tpath = \"%s\"\n", quote(filepath.ToSlash(file)))
	}
	for _, setting := range settings {
		section, rest, _ := strings.Cut(setting[0], ".")
		if end := strings.LastIndex(rest, "."); section == "url" || section == "protocol" {
			fmt.Fprintf(&text, "[%s \"%s\"]\n\t%s = \"%s\"\n", section, quote(rest[:end]), rest[end+1:], quote(setting[1]))
		}
	}
	dir, err := os.MkdirTemp(scratch, "settings-")
	if err != nil {
		return nil, err
	}
	file := filepath.Join(dir, "gitconfig")
	return environ.With("GIT_CONFIG_GLOBAL", file), os.WriteFile(file, []byte(text.String()), 0o600)
}

// isDenied reports whether the user may not read a file, as in a ~/.config that was created under sudo. Git skips such a global file, but
// fails if it is included.
func isDenied(name string) bool {
	file, err := os.Open(name)
	if err == nil {
		_ = file.Close()
	}
	return errors.Is(err, fs.ErrPermission)
}

// globalSettingsFiles returns the paths of the user's global Git settings, in the order in which Git reads them: $GIT_CONFIG_GLOBAL alone,
// or else git/config in the configuration directory, and ~/.gitconfig. They need not exist. Without a home directory, it omits the paths
// that depend on it.
func globalSettingsFiles(environ process.Env) (files []string) {
	if file := environ.Get("GIT_CONFIG_GLOBAL"); file != "" {
		file, _ = filepath.Abs(file) // an include would be relative to our file
		return []string{file}
	}
	home, configDir := cmp.Or(environ.Get("HOME"), environ.Get("USERPROFILE")), environ.Get("XDG_CONFIG_HOME")
	if home != "" {
		files = []string{filepath.Join(home, ".gitconfig")}
		configDir = cmp.Or(configDir, filepath.Join(home, ".config"))
	}
	if configDir != "" {
		files = append([]string{filepath.Join(configDir, "git", "config")}, files...)
	}
	return files
}
