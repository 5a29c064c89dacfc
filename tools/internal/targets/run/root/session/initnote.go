package session

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
	"rules_tf_mirror/tools/internal/targets/run/root/compat"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

// The session runs init by itself, and then saves an initNote in the target's store. The note lets later commands skip init while its
// inputs stay the same. It also keeps the providers that only the state needs, and the workspaces that have stopped running staged.
//
// A root module runs either in place, which is in its source directory, or staged, which is in a copy under .bazel-tf (package workdir).
// That copy is the staged tree. A state can record paths, so a root that was applied in the staged tree could replace resources if it
// ran in place. Only the state can tell, and it is readable only after init. So the session first initializes in place, and starts again in
// the staged tree if the state depends on that tree. If the target sets in_place, the user has decided, and the state changes nothing.

// errNeedsTree says that a session has to start again, in the staged tree.
var errNeedsTree = errors.New("the state refers to the staged tree")

// initNote is the record of the last automatic init.
type initNote struct {
	Inputs    string   // a digest; init is skipped while it stays the same and StateOnly is empty
	StateOnly []string // providers that the state needs and the configuration does not

	// UnstagedWorkspaces are the Terraform workspaces that have run in place since the root was last staged. Each has its own state, so
	// each is checked and announced once. The JSON name is the one that stored notes have, and is unrelated to the attribute in_place.
	UnstagedWorkspaces []string `json:"InPlace"`
}

func lastInit(store target.Store) (note initNote) {
	fsutil.LoadJSON(store.Binding("initialized"), &note)
	return note
}

func (n initNote) save(store target.Store) error {
	return fsutil.SaveJSON(store.Binding("initialized"), n)
}

// forgetInit makes the next command initialize again.
func forgetInit(store target.Store) error {
	note := lastInit(store)
	note.Inputs = ""
	return note.save(store)
}

// inspectState completes an init with what only the state can tell: which providers it needs, and whether it depends on the staged tree.
// In the latter case, compat.KeepStaged records that the root stays staged, and the error errNeedsTree makes Open start again.
//
// lockDiffers says that the providers which init needs differ from those in .terraform.lock.hcl, and that init has failed only for that
// reason. The session writes that file from the configuration, so the usual cause is a provider that only the state needs.
// Such an init is not retried: the command goes on with the rewritten file. Later commands run init again while StateOnly is not empty.
func (s *Session) inspectState(ctx context.Context, line tfcli.CommandLine, lockDiffers bool) error {
	t := s.Target
	note := lastInit(t.Store)
	workspace := backend.Workspace(t)
	isInPlaceByDefault := !s.Dir.IsStaged() && t.InPlace == nil // the target does not set in_place, so the state may overrule the default
	wasLastRunStaged := compat.WasStaged(t) && !slices.Contains(note.UnstagedWorkspaces, workspace)

	// Reading the state can be slow, so it needs a reason: the state may need other providers than the lock file has, it may depend on the
	// staged tree, or it may have stopped needing the providers that the note has.
	if lockDiffers || isInPlaceByDefault || len(note.StateOnly) > 0 {
		state, err := s.Backend.State(ctx)
		if err != nil {
			return err
		}
		if isInPlaceByDefault && compat.NeedsTree(t, state, wasLastRunStaged) {
			if err := compat.KeepStaged(t.Store); err != nil {
				return err
			}
			return errNeedsTree
		}
		note.StateOnly = s.Providers.StateOnly(state)
		if err := s.writeLock(ctx, note.StateOnly); err != nil {
			return err
		}
	}
	if s.Dir.IsStaged() {
		note.UnstagedWorkspaces = nil
	} else if wasLastRunStaged {
		note.UnstagedWorkspaces = append(note.UnstagedWorkspaces, workspace)
		t.Say("%s was staged, and now runs in %s. To keep it staged, set in_place = False", t.Label, t.Show(s.Dir.Path()))
	}
	note.Inputs = s.initInputs(line)
	return note.save(t.Store)
}

// initInputs returns a digest of what init reads, and of the files that it writes: .terraform.lock.hcl, the record of the backend and the
// list of modules. So init also runs again if something else has changed or deleted those files.
//
// "Plain" refers to Terraform as the user runs it without Bazel, which has its own data directory. PlainData locates its record of the
// backend, and PlainWrite tells when that record was last written, so the digest also changes after the user's own init.
func (s *Session) initInputs(line tfcli.CommandLine) string {
	t := s.Target
	files := []string{
		filepath.Join(t.Source, stage.LockFile), filepath.Join(s.Dir.Path(), stage.LockFile),
		t.Store.Data(tfcli.RecordFile), t.PlainData(tfcli.RecordFile), t.Store.Data(stage.ModulesFile),
	}
	files = append(files, s.Runner.Variables.Static...)
	for _, f := range line.Only("backend-config", "var-file") {
		files = append(files, f.Value)
	}
	if s.Config.Backend != nil {
		files = append(files, s.Config.Backend.File)
	}
	for i, file := range files {
		files[i] = digest.File(file)
	}
	plugins, _ := s.Providers.InitFlags() // beforeInit reports the error
	return digest.Of(
		s.Dir.Path(), t.InPlace, t.ToolIdentity(), line.With(plugins...).Args(), files, t.Environ.Only("TF_CLOUD_", "TF_ENCRYPTION="),
		s.Backend.Attributes, s.Backend.Written(), backend.Workspace(t), digest.Stat(s.Backend.LocalState()),
		fmt.Sprint(s.Config.Constraints, s.Providers.Overridden, s.Providers.Uninstalled()), s.Config.Records,
		backend.PlainWrite(t),
	)
}
