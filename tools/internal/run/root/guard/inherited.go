package guard

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/deployment"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/run/root/backend"
	"rules_tf_mirror/tools/internal/run/root/neighbors"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// contestedNote is the file in a target's store with a workspace that the target may have, until the user selects one.
const contestedNote = "contested-workspace"

// InheritWorkspace gives an undeclared root, at its first run, the workspace that was selected before its directory was moved or its
// target renamed. The plain tool's selection moves with the directory. Since the predecessor is a guess, the run stops.
func InheritWorkspace(b *backend.Binding, line tfcli.CommandLine) error {
	if b.Declared != nil || backend.HasSelected(b.Target) {
		return nil
	}
	contested := b.Target.Store.Binding(contestedNote)
	if former := backend.ReadSelection(contested); former != "" {
		return askForWorkspace(b, line, former)
	}
	if backend.OwnNote(b.Target).HasRun() {
		return nil
	}
	candidates := predecessors(b, func(n neighbors.Run) bool { return !n.Selected.IsZero() && maySucceed(b, n) })
	if len(candidates) == 0 {
		return nil
	}
	last := slices.MaxFunc(candidates, func(m, n neighbors.Run) int {
		return cmp.Or(cmp.Compare(closeness(b, m), closeness(b, n)), m.Selected.Compare(n.Selected))
	})
	if last.Workspace == backend.StoredWorkspace(b.Target) {
		return nil
	}
	if isContested(b, last) {
		return errors.Join(fsutil.Save(contested, last.Workspace), askForWorkspace(b, line, last.Workspace))
	}
	if err := backend.Remember(b.Target, last.Workspace); err != nil {
		return err
	}
	if line.ManagesWorkspaces() || b.Target.Environ.Get("TF_WORKSPACE") != "" {
		return nil
	}
	return fmt.Errorf("%w: before the move, %s had the workspace %q selected. %s now uses that workspace.\n"+
		"To keep it, run the command again. To use another: bazel run %[4]s -- workspace select NAME",
		backend.ErrInheritedWorkspace, last.Label, last.Workspace, b.Target.Label)
}

// isContested reports whether the directory of a selection lives on elsewhere, and the one in its place has run without a selection.
// That is either a copy beside a backup, or another root that has taken over the name.
func isContested(b *backend.Binding, selection neighbors.Run) bool {
	return selection.HasMovedAway && slices.ContainsFunc(neighbors.Runs(b.Target), func(n neighbors.Run) bool { return hasRunHere(b, n) })
}

// askForWorkspace stops a command that would use the state of a workspace which the user has not chosen.
func askForWorkspace(b *backend.Binding, line tfcli.CommandLine, former string) error {
	isSetUp := line.ManagesWorkspaces() || line.Command == "init"
	isChosen := b.Target.Environ.Get("TF_WORKSPACE") != "" || backend.StoredWorkspace(b.Target) == former
	if isSetUp || isChosen {
		return nil
	}
	return fmt.Errorf("%w: %s had the workspace %q selected, and another directory has taken its place.\n"+
		"If that is a copy of the former one: bazel run %[2]s -- workspace select %[3]s\n"+
		"If it is a different root module: bazel run %[2]s -- workspace select %[4]s",
		backend.ErrInheritedWorkspace, b.Target.Label, former, tfcli.DefaultWorkspace)
}

// closeness ranks the targets that a root may continue, for when several have moved at once.
func closeness(b *backend.Binding, n neighbors.Run) int {
	switch {
	case sharesDirectory(b, n):
		return 2
	case path.Base(deployment.Package(n.Label)) == path.Base(deployment.Package(b.Target.Label)):
		return 1
	}
	return 0
}

// maySucceed reports whether this root may have the backend of a target that is gone.
func maySucceed(b *backend.Binding, n neighbors.Run) bool {
	own := b.Effective().In(b.Dir)
	if own.Type != tfcli.Local || n.Backend.Type != tfcli.Local {
		return hadSameBlock(b, n)
	}
	ownFile := own.StateFile(n.Workspace)
	oldFile := n.Backend.In(n.Dir).StateFile(n.Workspace)
	if n.Workspace != tfcli.DefaultWorkspace { // a new workspace has only its directory
		ownFile = filepath.Dir(ownFile)
		oldFile = filepath.Dir(oldFile)
	}
	hasMoved := fsutil.Exists(ownFile) && !fsutil.Exists(oldFile)
	hasStayed := sharesDirectory(b, n) && fsutil.Exists(oldFile) // as with a workspace_dir from -backend-config
	return ownFile == oldFile || hasMoved || hasStayed || n.IsMovedHere && fsutil.Exists(ownFile)
}
