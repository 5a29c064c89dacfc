package root

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

const (
	defaultWorkspace = "default"
	// selectionFile is where terraform notes the selected workspace, in its data directory. init changes it without
	// asking if that workspace is gone, so the target's own selection is kept apart from it.
	selectionFile = "environment"
)

func readSelection(file string) string { return strings.TrimSpace(load(file)) }

func (r *run) managesWorkspaces() bool { return strings.HasPrefix(r.line.command, "workspace") }

// selections returns what the user has selected through this target and with the plain tool. Either may be empty.
func (r *run) selections() (own, plain string) {
	own = readSelection(r.path("workspace"))
	// Earlier releases ignored the plain tool's selection, and left this file empty when they ran in the default workspace.
	if used := r.path("accepted", defaultWorkspace); own == "" && exists(used) && load(used) == "" {
		own = defaultWorkspace
	}
	return own, readSelection(r.plainData(selectionFile))
}

// selectedWorkspace returns the workspace that counts without TF_WORKSPACE.
func (r *run) selectedWorkspace() string {
	name := cmp.Or(r.selections())
	if r.currentBackend().isHosted() && (name == "" || name == defaultWorkspace) { // init selects the one in the block
		name = readSelection(filepath.Join(r.data(), selectionFile))
	}
	return cmp.Or(name, defaultWorkspace)
}

// workspace returns the workspace that terraform uses.
func (r *run) workspace() string { return cmp.Or(os.Getenv("TF_WORKSPACE"), r.selectedWorkspace()) }

// selectWorkspace passes the selection to terraform.
func (r *run) selectWorkspace() error {
	own, plain := r.selections()
	if own != "" && plain != "" && own != plain && os.Getenv("TF_WORKSPACE") == "" && !r.managesWorkspaces() {
		return fmt.Errorf("%w: %s has %q, and plain %s has %q.\nTo use %[5]q: bazel run %[2]s -- workspace select %[5]s\n"+
			"To use %[3]q: select it with plain %[4]s too, or delete %[6]s",
			errWorkspaceConflict, r.Label, own, r.Tool, plain, r.show(r.plainData(selectionFile)))
	}
	return save(filepath.Join(r.data(), selectionFile), r.selectedWorkspace())
}

// checkWorkspace stops if the selected workspace was deleted. terraform would create it again, empty.
func (r *run) checkWorkspace(ctx context.Context) error {
	name := r.workspace()
	if name == defaultWorkspace || r.managesWorkspaces() || os.Getenv("TF_WORKSPACE") != "" || r.currentBackend().isHosted() {
		return nil
	}
	var found bool
	if file := r.localState(); file != "" {
		found = exists(filepath.Dir(file))
	} else {
		list, err := r.output(ctx, "workspace list")
		if err != nil {
			return fmt.Errorf("cannot use the selected workspace %q: %w", name, err)
		}
		found = slices.Contains(strings.Fields(string(list)), name)
	}
	if found {
		return nil
	}
	err := fmt.Errorf("%w: %q.\nTo select another: bazel run %s -- workspace select default", errWorkspaceGone, name, r.Label)
	if others := r.otherStates(r.currentBackend()); len(others) > 0 {
		err = errors.Join(err, r.block(others))
	}
	return err
}

// announceWorkspace names the workspace wherever there is more than the default one.
func (r *run) announceWorkspace() {
	others, _ := os.ReadDir(r.currentBackend().Config.text("workspace_dir"))
	if name := r.workspace(); name != defaultWorkspace || len(others) > 0 {
		r.say("Workspace: %s", name)
	}
}

// workspaceCommand runs a `workspace` command, and notes what it selects.
func (r *run) workspaceCommand() (int, error) {
	code, err := r.terraform(r.line)
	switch selects := r.line.command == "workspace select"; {
	case err != nil:
	case selects && slices.Equal(r.line.words, []string{defaultWorkspace}):
		// A backend without workspaces refuses this, and everything else as long as another one is selected.
		return 0, save(r.path("workspace"), defaultWorkspace)
	case code == 0 && (selects || r.line.command == "workspace new"):
		err = save(r.path("workspace"), readSelection(filepath.Join(r.data(), selectionFile)))
	}
	return code, err
}
