// Package params makes the helper the executable of Bazel targets, without scripts.
//
// Such a target is a link to the helper, or a copy where there are no links. Its arguments are in a file beside it,
// <name>.params.json:
//
//	{"args": ["lock", "--manifest", {"runfile": "hub/manifest.json"}, "--lockfile", {"workspace": "MODULE.bazel.lock"}]}
//	{"run": {"command": "validate", …}}
//	{"wrapper": {"tool": "terraform", …}}
package params

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/bazelbuild/rules_go/go/runfiles"
)

// Suffix follows the name of an executable in that of its parameter file.
const Suffix = ".params.json"

// StartedAs and a path are the first arguments of a script that starts the helper in its own name, which a POSIX shell cannot set.
const StartedAs = "--started-as"

// Target is a Bazel target that was started.
type Target struct {
	path     string // of its executable
	getenv   func(string) string
	runfiles func() []*runfiles.Runfiles
	params   struct {
		Args       []argument      `json:"args"`
		Run        json.RawMessage `json:"run"`
		Wrapper    json.RawMessage `json:"wrapper"`
		HubName    string          `json:"hub_name"`
		LockTarget string          `json:"lock_target"`
	}
}

// argument is a text, a path below the root of the runfiles, or a path below the workspace.
type argument struct{ text, runfile, workspace string }

// UnmarshalJSON reads a string, or an object with one member.
func (a *argument) UnmarshalJSON(data []byte) error {
	if json.Unmarshal(data, &a.text) == nil {
		return nil
	}
	var object map[string]string
	if err := json.Unmarshal(data, &object); err != nil {
		return err
	}
	a.runfile, a.workspace = object["runfile"], object["workspace"]
	if len(object) != 1 || a.runfile == "" && a.workspace == "" {
		return fmt.Errorf("the argument %s is neither text, runfile nor workspace path", data)
	}
	return nil
}

// Find returns the target that was started, nil if the helper itself was. started is os.Args[0].
func Find(started string, getenv func(string) string) (*Target, error) {
	path, data, err := findParams(started)
	if err != nil || path == "" {
		return nil, err
	}
	return newTarget(path, data, getenv)
}

// Open returns the target that a parameter file belongs to.
func Open(params string, getenv func(string) string) (*Target, error) {
	path, isParams := strings.CutSuffix(params, Suffix)
	if !isParams {
		return nil, fmt.Errorf("invalid parameter file %s: expected the suffix %s", params, Suffix)
	}
	path, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	data, err := os.ReadFile(path + Suffix)
	if err != nil {
		return nil, err
	}
	return newTarget(path, data, getenv)
}

func newTarget(path string, data []byte, getenv func(string) string) (*Target, error) {
	t := &Target{path: path, getenv: getenv}
	t.runfiles = sync.OnceValue(t.findRunfiles)
	if err := json.Unmarshal(data, &t.params); err != nil {
		return nil, fmt.Errorf("%s%s: %w", path, Suffix, err)
	}
	return t, nil
}

// Arguments returns the arguments that the target gives to the helper.
func (t *Target) Arguments() ([]string, error) {
	if t.params.Run != nil {
		return []string{"run", t.path + Suffix}, nil
	}
	args := make([]string, len(t.params.Args))
	var err error
	for i, a := range t.params.Args {
		switch {
		case a.workspace != "":
			args[i], err = t.Workspace(a.workspace)
		case a.runfile != "":
			args[i], err = t.Runfile(a.runfile)
		default:
			args[i] = a.text
		}
		if err != nil {
			return nil, err
		}
	}
	return args, nil
}

// Executable returns the path of the target's executable.
func (t *Target) Executable() string { return t.path }

// Wrapper returns the settings of the terraform or tofu that with_mirror puts on PATH. It is nil for a Bazel target.
func (t *Target) Wrapper() json.RawMessage { return t.params.Wrapper }

// HubName returns hub_name of tf.download. A target with a manifest has it there instead.
func (t *Target) HubName() string { return t.params.HubName }

// LockTarget returns lock_target of tf.download, in the same way.
func (t *Target) LockTarget() string { return t.params.LockTarget }

// Decode reads what `tfmirror run` is to do.
func (t *Target) Decode(into any) error {
	decoder := json.NewDecoder(bytes.NewReader(t.params.Run))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(into); err != nil {
		return fmt.Errorf("%s%s: %w", t.path, Suffix, err)
	}
	return nil
}

// Workspace returns the path of a file or folder of the workspace, given with slashes.
func (t *Target) Workspace(name string) (string, error) {
	root := t.getenv("BUILD_WORKSPACE_DIRECTORY")
	if root == "" {
		return "", fmt.Errorf("cannot determine the workspace of %s\nStart it with `bazel run`",
			filepath.Base(t.path))
	}
	return filepath.Join(root, filepath.FromSlash(name)), nil
}

// CallerDir returns the directory in which the user has typed `bazel run`. It is empty if the target is to stay where it is.
//
// Bazel starts a target at the top of its runfiles. If a tool starts anywhere else, a script has chosen that directory, and with it a
// state.
func (t *Target) CallerDir() string {
	dir, _ := os.Getwd()
	isAtTop := strings.HasSuffix(strings.TrimSuffix(filepath.ToSlash(dir), "/_main"), ".runfiles")
	isTest := filepath.Dir(dir) == t.getenv("TEST_SRCDIR") // which expects its runfiles under `bazel run` too
	if (!isAtTop || isTest) && t.followsScript() {
		return ""
	}
	return t.getenv("BUILD_WORKING_DIRECTORY")
}

// followsScript is false for the targets that have their own directory, such as a root or the lock target. Their arguments are the user's.
func (t *Target) followsScript() bool {
	if len(t.params.Args) > 0 {
		return slices.Contains([]string{"with-mirror", "bundle", "install"}, t.params.Args[0].text)
	}
	var run struct{ Command string }
	_ = json.Unmarshal(t.params.Run, &run) // Decode reports errors
	return run.Command == "tool"
}

// findParams returns the path of the target that was started, and its parameters. People and other targets may start it
// through links. So links are followed one at a time, to the first that has parameters beside it.
func findParams(started string) (target string, data []byte, err error) {
	path, err := exec.LookPath(started) // on Windows, this adds .exe
	if err != nil && !errors.Is(err, exec.ErrDot) {
		return "", nil, nil // the name that a process gets from its caller need not be its path
	}
	if path, err = filepath.Abs(path); err != nil {
		return "", nil, err
	}
	for range 40 { // as many links as Linux follows
		data, err = os.ReadFile(path + Suffix)
		if !errors.Is(err, fs.ErrNotExist) {
			return path, data, err
		}
		next, err := os.Readlink(path)
		if err != nil {
			break // no link
		}
		if !filepath.IsAbs(next) {
			dir, err := filepath.EvalSymlinks(filepath.Dir(path)) // a link's ".." is above the real directory
			if err != nil {
				return "", nil, err
			}
			next = filepath.Join(dir, next)
		}
		path = next
	}
	return "", nil, nil
}

// Path returns the path of the target's executable.
func (t *Target) Path() string { return t.path }
