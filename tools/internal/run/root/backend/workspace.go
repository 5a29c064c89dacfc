package backend

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/run/root/compat"
	"rules_tf_mirror/tools/internal/run/root/target"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
)

// Errors about the selected workspace.
var (
	ErrWorkspaceConflict = errors.New("conflicting workspace selections")
	ErrWorkspaceGone     = errors.New("the selected workspace does not exist")
)

// selections are the ways in which a workspace has been selected. Each may be empty.
type selections struct {
	declared string // by the target's attributes
	variable string // TF_WORKSPACE
	// own was selected through this target. It is kept apart from terraform's file, which init changes without asking if
	// that workspace is gone.
	own    string
	plain  string // with the plain tool
	hosted string // by the init of a hosted backend, from its block
}

func readSelection(file string) string { return strings.TrimSpace(fsutil.Load(file)) }

func readSelections(t *target.Root) selections {
	s := selections{
		variable: t.Environ.Get("TF_WORKSPACE"),
		own:      cmp.Or(readSelection(t.Store.Binding("workspace")), compat.Workspace(t.Store)),
		plain:    readSelection(t.PlainData(tfcli.SelectionFile)),
	}
	if t.IsDeclared() {
		s.declared = cmp.Or(t.Workspace, t.Env["TF_WORKSPACE"], tfcli.DefaultWorkspace)
	}
	if t.Store.Record().IsHosted() {
		s.hosted = readSelection(t.Store.Data(tfcli.SelectionFile))
	}
	return s
}

// stored returns the workspace that counts without TF_WORKSPACE.
func (s selections) stored() string {
	if s.declared != "" {
		return s.declared
	}
	if name := cmp.Or(s.own, s.plain, tfcli.DefaultWorkspace); name != tfcli.DefaultWorkspace {
		return name
	}
	return cmp.Or(s.hosted, tfcli.DefaultWorkspace)
}

func (s selections) effective() string { return cmp.Or(s.declared, s.variable, s.stored()) }

func (s selections) conflict() bool {
	hasBoth := s.own != "" && s.plain != ""
	return hasBoth && s.own != s.plain && s.variable == "" && s.declared == ""
}

// Workspace returns the workspace that terraform uses.
func Workspace(t *target.Root) string { return readSelections(t).effective() }

// rememberLastUsed makes the workspace that a newly declared root has followed its own, so that leaving it is noticed.
func (s *selections) rememberLastUsed(t *target.Root) error {
	last := usedUndeclared(t)
	hasLeft := last != "" && last != tfcli.DefaultWorkspace && last != s.declared
	if s.own != "" || !hasLeft {
		return nil
	}
	s.own = last
	return fsutil.Save(t.Store.Binding("workspace"), last)
}

// usedUndeclared returns the workspace of the root's last run, unless it has declared its state then.
func usedUndeclared(t *target.Root) string {
	if readNote(t, t.Store).Declared {
		return ""
	}
	return readSelection(t.Store.Data(tfcli.SelectionFile))
}

// CheckSelection stops a migration whose workspace is in doubt. An edited workspace attribute is a reason to migrate.
func (b *Binding) CheckSelection(line tfcli.CommandLine) error {
	if b.Declared == nil {
		return SelectWorkspace(b.t, line)
	}
	s := readSelections(b.t)
	s.own = ""
	return s.checkDeclared(b.t, line)
}

// checkDeclared stops a command that would use another workspace than the declared one.
func (s selections) checkDeclared(t *target.Root, line tfcli.CommandLine) error {
	if s.variable != "" && s.variable != s.declared && !t.IsUpstream {
		return fmt.Errorf("%w: TF_WORKSPACE is %q, and %s has the workspace %q. Unset the variable, or change the workspace attribute",
			ErrContradiction, s.variable, t.Label, s.declared)
	}
	if line.SelectsWorkspace() && !slices.Equal(line.Words, []string{s.declared}) {
		return fmt.Errorf("%w: %s always uses the workspace %q. To use another, change its workspace attribute",
			ErrContradiction, t.Label, s.declared)
	}
	wasEdited := s.own != "" && s.own != s.declared
	if wasEdited && !line.ManagesWorkspaces() && !line.Typed().Enabled("reconfigure") {
		return fmt.Errorf("%w: %s has used %q, and now declares %q. The resources stay in %[3]q.\n"+
			"To keep them, set workspace = %[3]q. To leave them: bazel run %[2]s -- workspace select -or-create %[4]s",
			ErrWorkspaceConflict, t.Label, s.own, s.declared)
	}
	return nil
}

// Environ returns terraform's environment. With TF_WORKSPACE, init would create a declared workspace that does not exist.
// HCP Terraform does not, and a cloud block may need the variable.
func (s Setup) Environ(t *target.Root, line tfcli.CommandLine) process.Env {
	switch {
	case s.Declared == nil:
		return t.Environ
	case s.Written().Type == tfcli.Cloud && !line.ManagesWorkspaces():
		return t.Environ.With("TF_WORKSPACE", Workspace(t))
	}
	return t.Environ.Without("TF_WORKSPACE=")
}

// SelectForInit is SelectWorkspace before init, which fails for a workspace that `workspace new` has yet to create.
func (b *Binding) SelectForInit(line tfcli.CommandLine) error {
	if b.Declared != nil && line.ManagesWorkspaces() {
		return fsutil.Save(b.t.Store.Data(tfcli.SelectionFile), tfcli.DefaultWorkspace)
	}
	return nil
}

// SelectWorkspace passes the selection to terraform, for the user's command.
func SelectWorkspace(t *target.Root, line tfcli.CommandLine) error {
	s := readSelections(t)
	if s.declared != "" {
		if err := s.rememberLastUsed(t); err != nil {
			return err
		}
		if err := s.checkDeclared(t, line); err != nil {
			return err
		}
	}
	if s.conflict() && !line.ManagesWorkspaces() {
		return fmt.Errorf("%w: %s has %q, and plain %s has %q.\nTo use %[5]q: bazel run %[2]s -- workspace select %[5]s\n"+
			"To use %[3]q: select it with plain %[4]s too, or delete %[6]s",
			ErrWorkspaceConflict, t.Label, s.own, t.Tool, s.plain, t.Show(t.PlainData(tfcli.SelectionFile)))
	}
	if s.declared != "" && line.Enabled("or-create") { // terraform does not create the workspace that is selected already
		return fsutil.Save(t.Store.Data(tfcli.SelectionFile), tfcli.DefaultWorkspace)
	}
	return fsutil.Save(t.Store.Data(tfcli.SelectionFile), s.stored())
}

// NoteSelection keeps what a `workspace` command has selected, and returns the exit code for it.
func NoteSelection(t *target.Root, line tfcli.CommandLine, code int) (int, error) {
	file := t.Store.Binding("workspace")
	switch {
	case line.Command == "workspace select" && slices.Equal(line.Words, []string{tfcli.DefaultWorkspace}):
		// A backend without workspaces refuses this, and everything else as long as another one is selected.
		return 0, fsutil.Save(file, tfcli.DefaultWorkspace)
	case code != 0:
	case line.SelectsWorkspace():
		return 0, fsutil.Save(file, readSelection(t.Store.Data(tfcli.SelectionFile)))
	}
	return code, nil
}

// CheckWorkspace stops the user's command if the selected workspace was deleted. terraform would create it again, empty.
func (b *Binding) CheckWorkspace(ctx context.Context, line tfcli.CommandLine) error {
	s := readSelections(b.t)
	if line.ManagesWorkspaces() {
		return nil
	}
	if b.mayLackWorkspace(s) {
		found, err := b.hasWorkspace(ctx, s.effective())
		if err != nil {
			return err
		}
		if !found {
			return errors.Join(b.WorkspaceGone(), b.block(b.otherStates(b.Current())))
		}
	}
	if s.declared == "" {
		return nil
	}
	return fsutil.Save(b.t.Store.Binding("workspace"), s.declared)
}

// mayLackWorkspace reports whether the workspace has to be looked up. TF_WORKSPACE asks for creating it.
func (b *Binding) mayLackWorkspace(s selections) bool {
	switch {
	case s.effective() == tfcli.DefaultWorkspace:
		return false
	case s.declared != "":
		return b.Current().Type != tfcli.Cloud // see Environ
	}
	return s.variable == "" && !b.Current().IsHosted()
}

// WorkspaceGone returns the error for a selected workspace that does not exist.
func (b *Binding) WorkspaceGone() error {
	name := Workspace(b.t)
	if b.Declared != nil {
		return fmt.Errorf("%w: %q.\nTo create it: bazel run %s -- workspace new %s", ErrWorkspaceGone, name, b.t.Label, name)
	}
	return fmt.Errorf("%w: %q.\nTo select another: bazel run %s -- workspace select default", ErrWorkspaceGone, name, b.t.Label)
}

func (b *Binding) hasWorkspace(ctx context.Context, name string) (bool, error) {
	if file := b.LocalState(); file != "" {
		return fsutil.Exists(filepath.Dir(file)), nil
	}
	list, err := b.runner.Query(ctx, "workspace list")
	if err != nil {
		return false, fmt.Errorf("cannot use the selected workspace %q: %w", name, err)
	}
	return tfcli.Log(list).ListsWorkspace(name), nil
}

// AnnounceWorkspace names the workspace wherever there is more than the default one.
func (b *Binding) AnnounceWorkspace() {
	others, _ := os.ReadDir(b.Current().Config.Text("workspace_dir"))
	if name := Workspace(b.t); name != tfcli.DefaultWorkspace || len(others) > 0 {
		b.t.Say("Workspace: %s", name)
	}
}
