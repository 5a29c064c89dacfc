package guard

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

// CheckWorkspace stops the user's command if the selected workspace was deleted. terraform would create it again, empty.
func CheckWorkspace(ctx context.Context, b *backend.Binding, line tfcli.CommandLine) error {
	if line.ManagesWorkspaces() {
		return nil
	}
	t := b.Target
	use := workspaceUse{
		name: backend.Workspace(t), isDeclared: t.IsDeclared(), isVariable: t.Environ.Get("TF_WORKSPACE") != "", backend: b.Current(),
	}
	if use.mayBeMissing() {
		found, err := hasWorkspace(ctx, b, use.name)
		if err != nil {
			return err
		}
		if !found {
			return errors.Join(WorkspaceGone(t), block(b, backend.OtherStates(b, use.backend)))
		}
	}
	if !use.isDeclared {
		return nil
	}
	return backend.Remember(t, use.name)
}

// workspaceUse is how a run comes to its workspace.
type workspaceUse struct {
	name       string
	isDeclared bool
	isVariable bool // TF_WORKSPACE is set, which asks for creating it
	backend    tfcli.Backend
}

func (u workspaceUse) mayBeMissing() bool {
	switch {
	case u.name == tfcli.DefaultWorkspace:
		return false
	case u.isDeclared:
		return u.backend.Type != tfcli.Cloud // see Setup.Environ
	}
	return !u.isVariable && !u.backend.IsHosted()
}

// NamesWorkspace reports whether the target or TF_WORKSPACE names the workspace, which may be a new one.
func NamesWorkspace(t *target.Root) bool {
	return t.IsDeclared() || t.Environ.Get("TF_WORKSPACE") != ""
}

// WorkspaceGone returns the error for a selected workspace that does not exist.
func WorkspaceGone(t *target.Root) error {
	name := backend.Workspace(t)
	if NamesWorkspace(t) {
		return fmt.Errorf("%w: %q.\nTo create it: bazel run %s -- workspace new %s", backend.ErrWorkspaceGone, name, t.Label, name)
	}
	return fmt.Errorf("%w: %q.\nTo select another: bazel run %s -- workspace select default", backend.ErrWorkspaceGone, name, t.Label)
}

func hasWorkspace(ctx context.Context, b *backend.Binding, name string) (bool, error) {
	if file := b.LocalState(); file != "" {
		return fsutil.Exists(filepath.Dir(file)), nil
	}
	list, err := b.Runner.Query(ctx, "workspace list")
	if err != nil {
		return false, fmt.Errorf("cannot use the selected workspace %q: %w", name, err)
	}
	return tfcli.Log(list).ListsWorkspace(name), nil
}

// AnnounceWorkspace names the workspace wherever there is more than the default one.
func AnnounceWorkspace(b *backend.Binding) {
	others, _ := os.ReadDir(b.Current().Config.Text("workspace_dir"))
	if name := backend.Workspace(b.Target); name != tfcli.DefaultWorkspace || len(others) > 0 {
		b.Target.Say("Workspace: %s", name)
	}
}
