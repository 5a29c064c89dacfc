package backend

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/targets/run/root/compat"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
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

// ReadSelection returns the workspace that a file names, or "".
func ReadSelection(file string) string { return strings.TrimSpace(fsutil.Load(file)) }

func readSelections(t *target.Root) selections {
	s := selections{
		variable: t.Environ.Get("TF_WORKSPACE"),
		own:      cmp.Or(ReadSelection(t.Store.Binding("workspace")), compat.Workspace(t.Store)),
		plain:    ReadSelection(t.PlainData(tfcli.SelectionFile)),
	}
	if t.IsDeclared() {
		s.declared = cmp.Or(t.Workspace, t.Env["TF_WORKSPACE"], tfcli.DefaultWorkspace)
	}
	if t.Store.Initialized().IsHosted() {
		s.hosted = ReadSelection(t.Store.Data(tfcli.SelectionFile))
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

// PlainWorkspace returns the workspace that is selected with the plain tool.
func PlainWorkspace(t *target.Root) string {
	return cmp.Or(readSelections(t).plain, tfcli.DefaultWorkspace)
}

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
	if OwnNote(t).Declared {
		return ""
	}
	return ReadSelection(t.Store.Data(tfcli.SelectionFile))
}

// CheckSelection stops a migration whose workspace is in doubt. An edited workspace attribute is a reason to migrate.
func CheckSelection(t *target.Root, line tfcli.CommandLine) error {
	if !t.IsDeclared() {
		return SelectWorkspace(t, line)
	}
	s := readSelections(t)
	s.own = ""
	return s.checkDeclared(t, line)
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
			"To keep them, set workspace = %[3]q\nTo leave them: bazel run %[2]s -- workspace select -or-create %[4]s",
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
func SelectForInit(t *target.Root, line tfcli.CommandLine) error {
	if t.IsDeclared() && line.ManagesWorkspaces() {
		return fsutil.Save(t.Store.Data(tfcli.SelectionFile), tfcli.DefaultWorkspace)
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
	s := readSelections(t)
	canBeDefault := s.variable == "" && cmp.Or(s.declared, s.hosted, tfcli.DefaultWorkspace) == tfcli.DefaultWorkspace
	switch {
	case line.Command == "workspace select" && slices.Equal(line.Words, []string{tfcli.DefaultWorkspace}) && canBeDefault:
		// A backend without workspaces refuses this, and everything else as long as another one is selected.
		return 0, Remember(t, tfcli.DefaultWorkspace)
	case code != 0:
	case line.SelectsWorkspace():
		return 0, Remember(t, ReadSelection(t.Store.Data(tfcli.SelectionFile)))
	}
	return code, nil
}

// HasSelected reports whether a workspace was selected through the target.
func HasSelected(t *target.Root) bool { return readSelections(t).own != "" }

// StoredWorkspace returns the workspace that counts without TF_WORKSPACE.
func StoredWorkspace(t *target.Root) string { return readSelections(t).stored() }

// LastWorkspace returns the workspace that a root has used before its attributes were edited.
func LastWorkspace(t *target.Root) string {
	if !t.IsDeclared() || !OwnNote(t).HasRun() {
		return Workspace(t)
	}
	return cmp.Or(readSelections(t).own, usedUndeclared(t), Workspace(t))
}

// Remember makes a workspace the one that was selected through the target.
func Remember(t *target.Root, workspace string) error {
	isDefault := workspace == tfcli.DefaultWorkspace
	return cmp.Or(fsutil.Save(t.Store.Binding("workspace"), workspace), noteChoice(t, "workspace", workspace, isDefault, true))
}
