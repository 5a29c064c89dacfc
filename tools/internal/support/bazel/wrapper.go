package bazel

import (
	"os"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

// WrapperVariable moves the wrapper out of the directory tools. Bazelisk also takes it from a .bazeliskrc.
const WrapperVariable = "BAZELISK_WRAPPER_DIRECTORY"

// Wrapper returns the script that Bazelisk starts in place of Bazel, if that script exists. It passes each file to watch before reading it.
func Wrapper(workspace string, watch func(file string)) string {
	dir := os.Getenv(WrapperVariable)
	for _, parent := range []string{workspace, os.Getenv("HOME")} {
		file := filepath.Join(parent, ".bazeliskrc")
		if watch(file); dir == "" {
			dir = settingIn(fsutil.Load(file), WrapperVariable)
		}
	}
	if dir == "" {
		dir = "tools"
	}
	return filepath.Join(workspace, dir, "bazel")
}

// settingIn returns the last value that the text of a .bazeliskrc gives to a name.
func settingIn(text, name string) (value string) {
	for line := range strings.Lines(text) {
		if key, rest, _ := strings.Cut(line, "="); strings.TrimSpace(key) == name {
			value = strings.TrimSpace(rest)
		}
	}
	return value
}
