// Package unsaved keeps the states that a backend did not store. terraform leaves such a state in errored.tfstate. It is
// the only copy, and the next failure of any target in the same working directory overwrites it.
package unsaved

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"

	"github.com/bazelbuild/buildtools/labels"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/shell"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
	"rules_tf_mirror/tools/internal/targets/run/root/workdir"
)

// stem is the file name prefix of a target's unsaved states. Later ones append "@" and a number.
func stem(t *target.Root) string {
	return "errored." + url.QueryEscape(labels.Parse(t.Label).Target)
}

func pushAdvice(t *target.Root, file string) string {
	return fmt.Sprintf("Write it to the backend, and then delete the file:\nbazel run %s -- state push %s", t.Label, shell.Word(file))
}

// Watcher notices the state that one command leaves.
type Watcher struct {
	t      *target.Root
	dir    workdir.Dir
	file   string
	before string
}

// Watch must precede the command.
func Watch(t *target.Root, dir workdir.Dir) Watcher {
	file := filepath.Join(dir.Path(), tfcli.ErroredState)
	return Watcher{t: t, dir: dir, file: file, before: digest.Stat(file)}
}

// isOwn reports whether there is a file of this target. Another one may run in the same source directory.
func (w Watcher) isOwn(line tfcli.CommandLine, code int) bool {
	switch now := digest.Stat(w.file); {
	case now == "":
		return false
	case w.dir.IsStaged():
		return true
	default:
		return now != w.before && code != 0 && line.Command != "plan"
	}
}

// isWhole reports whether a file has a complete state. On a full disk it is empty or truncated.
func isWhole(file string) bool { return json.Valid([]byte(fsutil.Load(file))) }

// ErrPrinted says that terraform could not write the state to any file.
var ErrPrinted = errors.New("the state was not saved")

// Collect gives the state the target's name, in its package. It returns the file, which is empty if there is none.
func (w Watcher) Collect(line tfcli.CommandLine, code int) (file string, err error) {
	if !w.isOwn(line, code) {
		return "", nil
	}
	if !isWhole(w.file) {
		return "", errors.Join(fmt.Errorf("%w, and %s is incomplete. The only copy is the JSON that %s has printed above.\n"+
			"Free disk space, save that JSON in a file, and run: bazel run %s -- state push FILE",
			ErrPrinted, tfcli.ErroredState, w.t.Tool, w.t.Label), os.Remove(w.file))
	}
	prefix := filepath.Join(w.t.Package, stem(w.t))
	file = prefix + ".tfstate"
	for n := 2; fsutil.Exists(file); n++ {
		file = fmt.Sprintf("%s@%d.tfstate", prefix, n)
	}
	if err = os.Rename(w.file, file); err == nil {
		err = os.Chmod(file, 0o600)
	} else {
		file = w.file
	}
	w.t.Say("\nThe unsaved state is in %s. %s", w.t.Show(file), pushAdvice(w.t, file))
	return file, err
}

// Check returns the state that an earlier run has left, with an error that says what to do. Planning would ignore the
// resources that only this state has.
func Check(t *target.Root) (file string, err error) {
	first, _ := fs.Glob(os.DirFS(t.Package), stem(t)+".tfstate")
	later, _ := fs.Glob(os.DirFS(t.Package), stem(t)+"@*.tfstate")
	names := slices.DeleteFunc(append(first, later...), func(name string) bool { return !isWhole(filepath.Join(t.Package, name)) })
	if len(names) == 0 {
		return "", nil
	}
	file = filepath.Join(t.Package, names[0])
	return file, fmt.Errorf("an earlier run could not save its state, which is in %s. %s", t.Show(file), pushAdvice(t, file))
}
