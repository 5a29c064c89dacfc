package backend

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/run/root/target"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// ErrInheritedWorkspace says that a new target has taken over the workspace of one that no longer exists.
var ErrInheritedWorkspace = errors.New("the root module seems to have moved")

// neighbor is another target that has run in this checkout.
type neighbor struct {
	label      string
	exists     bool // its BUILD file still has its name
	isDeclared bool
	backend    tfcli.Backend // as recorded
	dir        string        // its working directory
	workspace  string        // the last one that it has used
	selected   time.Time     // when the user selected that; zero if they did not
}

func (b *Binding) neighbors() (all []neighbor) {
	for _, store := range b.t.Store.Others() {
		note := readNote(b.t, store)
		if note.Dir == "" {
			continue
		}
		pkg := store.Package()
		build := fsutil.Load(target.BuildFile(filepath.Join(b.Checkout, pkg)))
		n := neighbor{
			label:      "//" + pkg + ":" + store.TargetName(),
			exists:     mayDeclare(build, store.TargetName()),
			isDeclared: note.Declared,
			backend:    store.Record().Backend,
			dir:        filepath.Join(b.Checkout, note.Dir),
			workspace:  cmp.Or(readSelection(store.Binding("workspace")), readSelection(store.Data(tfcli.SelectionFile))),
		}
		if !note.Declared {
			n.selected = selectionTime(store)
		}
		all = append(all, n)
	}
	return all
}

// selectionTime returns when the user chose the workspace of an undeclared root. A choice with the plain tool counts too: it stays behind
// in the old directory if the move arrives with a pull.
func selectionTime(store target.Store) time.Time {
	if info, err := os.Stat(store.Binding("workspace")); err == nil {
		return info.ModTime()
	}
	followed := store.Data(tfcli.SelectionFile)
	info, err := os.Stat(followed)
	if err != nil || readSelection(followed) == tfcli.DefaultWorkspace || store.Record().IsHosted() {
		return time.Time{}
	}
	return info.ModTime()
}

// InheritWorkspace gives an undeclared root, at its first run, the workspace that was selected before its directory was moved or its
// target renamed. The plain tool's selection moves with the directory. Since the predecessor is a guess, the run stops.
func (b *Binding) InheritWorkspace(line tfcli.CommandLine) error {
	s := readSelections(b.t)
	if hasRun := s.own != "" || b.note().Dir != ""; hasRun || b.Declared != nil {
		return nil
	}
	var last neighbor
	for _, n := range b.neighbors() {
		if !n.exists && n.selected.After(last.selected) && b.maySucceed(n) {
			last = n
		}
	}
	if last.label == "" || last.workspace == s.stored() {
		return nil
	}
	if err := fsutil.Save(b.t.Store.Binding("workspace"), last.workspace); err != nil {
		return err
	}
	if line.ManagesWorkspaces() || s.variable != "" {
		return nil
	}
	return fmt.Errorf("%w: %s is gone, and had the workspace %q selected. %s now has that one too.\n"+
		"To keep it, run the command again. To use another: bazel run %[4]s -- workspace select NAME",
		ErrInheritedWorkspace, last.label, last.workspace, b.t.Label)
}

// maySucceed reports whether this root may have the backend of a target that is gone.
func (b *Binding) maySucceed(n neighbor) bool {
	own := b.Effective().In(b.Dir)
	if own.Type != tfcli.Local || n.backend.Type != tfcli.Local {
		return b.agreesWith(n.backend)
	}
	ownFile := own.StateFile(n.workspace)
	oldFile := n.backend.In(n.dir).StateFile(n.workspace)
	if n.workspace != tfcli.DefaultWorkspace { // a new workspace has only its directory
		ownFile = filepath.Dir(ownFile)
		oldFile = filepath.Dir(oldFile)
	}
	hasMoved := fsutil.Exists(ownFile) && !fsutil.Exists(oldFile)
	return ownFile == oldFile || hasMoved
}

// CheckLostSettings stops the first automatic init of an undeclared root whose predecessor had its state through -backend-config. The
// plain tool's record of such settings moves with the directory, and the target's does not.
func (b *Binding) CheckLostSettings(line tfcli.CommandLine) error {
	hasSettings := b.Declared != nil || b.Replacement != nil || line.Has("backend-config")
	hasRecord := b.note().Dir != "" || tfcli.ReadRecord(b.t.PlainData(tfcli.RecordFile)).Found
	if hasSettings || hasRecord {
		return nil
	}
	own := b.addressIn(b.Dir, b.Effective(), Workspace(b.t))
	for _, n := range b.neighbors() {
		if n.exists || n.isDeclared || !b.agreesWith(n.backend) {
			continue
		}
		former := b.addressIn(b.Dir, n.backend, Workspace(b.t))
		file := n.backend.In(b.Dir).StateFile(Workspace(b.t))
		mayHaveState := file == "" || fsutil.Exists(file)
		if mayHaveState && own.IsKnown() && former.Differs(own) {
			return fmt.Errorf("%w: %s is gone, and its -backend-config selected %s. If %s is that root module, it would now use %s.\n"+
				"To repeat the settings: bazel run %[4]s -- init -backend-config=…\nTo do without them: bazel run %[4]s -- init",
				ErrBypassedState, n.label, former, b.t.Label, own)
		}
	}
	return nil
}
