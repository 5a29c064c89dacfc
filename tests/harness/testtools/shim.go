package testtools

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"sync"

	"rules_tf_mirror/tests/harness/isolate"
)

// loggedProgram finds the first of the arguments that terraform and tofu log when they start.
var loggedProgram = regexp.MustCompile(`CLI args: \[\]string\{("(?:[^"\\]|\\.)*")`)

var realPrograms sync.Map // of func() string, by the path on PATH

// toolOnPath returns the terraform or tofu that the user's PATH leads to, or "" if none runs. It looks behind the shim of a version
// manager, which would fail with a test's HOME.
func toolOnPath(name string) string {
	path, err := isolate.UserLookPath(name)
	if err != nil {
		return ""
	}
	once, _ := realPrograms.LoadOrStore(path, sync.OnceValue(func() string { return behindShim(path) }))
	return once.(func() string)()
}

func behindShim(path string) string {
	cmd := exec.Command(path, "version")
	cmd.Dir = startDir
	cmd.Env = append(isolate.UserEnviron(), "TF_LOG=info", "TF_LOG_CORE=", "TF_LOG_PATH=", "TF_CLI_ARGS=", "CHECKPOINT_DISABLE=1")
	out, err := cmd.CombinedOutput()
	if match := loggedProgram.FindSubmatch(out); match != nil {
		if program, _ := strconv.Unquote(string(match[1])); filepath.IsAbs(program) {
			return program
		}
	}
	if err != nil { // a shim for which no version is installed
		return ""
	}
	return path
}
