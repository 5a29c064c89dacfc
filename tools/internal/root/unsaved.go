package root

import (
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tools/internal/tree"
)

// erroredState is where terraform leaves a state that the backend did not take. It is the only copy, and the next failure
// of any target in the same working directory overwrites it.
const erroredState = "errored.tfstate"

var errUnsavedState = errors.New("an earlier run could not save its state")

// unsavedFile returns where the target keeps its nth unsaved state.
func (r *run) unsavedFile(n int) string {
	_, name, _ := strings.Cut(r.Label, ":")
	if name = url.QueryEscape(name); n > 1 {
		name += fmt.Sprintf("@%d", n)
	}
	return filepath.Join(r.packageDir, "errored."+name+".tfstate")
}

func (r *run) pushAdvice(file string) string {
	return fmt.Sprintf("Write it to the backend, and then delete the file:\nbazel run %s -- state push %s", r.Label, file)
}

// keepUnsavedState gives an erroredState the target's name, in its package.
func (r *run) keepUnsavedState(file string) error {
	n := 1
	for exists(r.unsavedFile(n)) {
		n++
	}
	err := os.Rename(file, r.unsavedFile(n))
	if r.unsaved = file; err == nil {
		r.unsaved = r.unsavedFile(n)
	}
	r.say("\nThe unsaved state is in %s. %s", r.show(r.unsaved), r.pushAdvice(r.unsaved))
	if r.isStaged() {
		file = filepath.Join(r.packageDir, erroredState)
	}
	if err != nil || r.isStep() || exists(file) {
		return err
	}
	return tree.CopyFile(r.unsaved, file, 0o600) // for scripts that expect terraform's own name
}

// checkUnsavedState reports that planning would ignore resources that only an unsaved state has. A step stops, since
// its plan may be applied unattended.
func (r *run) checkUnsavedState() error {
	file := r.unsavedFile(1)
	if !exists(file) || !r.line.plans() && r.line.command != "apply" {
		return nil
	}
	err := fmt.Errorf("%w, which is in %s. %s", errUnsavedState, r.show(file), r.pushAdvice(file))
	if r.isStep() {
		return err
	}
	r.say("Warning: %v", err)
	return nil
}
