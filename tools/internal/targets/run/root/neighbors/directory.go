package neighbors

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

// The plain tool keeps the selected workspace and the settings of -backend-config in .terraform, so they move with the directory. An
// undeclared root keeps them in the store of its label. A file in .terraform tells which stores the directory's targets have used.

const directoryFile = "bazel-targets.json"

// directoryTargets is that file. It has only the targets for which the user has chosen something, by name.
type directoryTargets map[string]directoryTarget

type directoryTarget struct {
	Label  string `json:"label"`
	Module string `json:"module"` // its directory, relative to this one
	Choice string `json:"choice"` // a digest of the workspace and the settings
}

func readDirectory(dir string) (file string, targets directoryTargets) {
	file = filepath.Join(dir, stage.DataFolder, directoryFile)
	if !fsutil.LoadJSON(file, &targets) || targets == nil {
		targets = directoryTargets{}
	}
	return file, targets
}

// choiceOf returns directoryTarget.Choice. It is empty if the code alone gives the target its state.
func choiceOf(t *target.Root) string {
	note, workspace := backend.OwnNote(t), backend.StoredWorkspace(t)
	hasSettings := t.Store.Initialized().Found && !note.AsWritten && !note.Follows
	hasWorkspace := backend.HasSelected(t) && workspace != tfcli.DefaultWorkspace
	if t.IsDeclared() || !hasSettings && !hasWorkspace {
		return ""
	}
	return digest.Of(workspace, backend.WithoutCredentials(t.Store.Initialized().Config))
}

// FollowDirectory gives a target that has never run the workspace and the settings that its directory had under a label which is gone.
//
// A target's own store always wins. If the directory has come with another choice, as after a swap, the error is ErrMovedDirectory.
func FollowDirectory(t *target.Root) error {
	_, targets := readDirectory(t.Package)
	if t.IsDeclared() || len(targets) == 0 {
		return nil
	}
	last, isListed := targets[bazellabel.Name(t.Label)]
	if hasOwnStore := backend.OwnNote(t).HasRun() || backend.HasSelected(t); hasOwnStore {
		if !isListed || last.Label == t.Label || last.Choice == choiceOf(t) {
			return nil
		}
		return fmt.Errorf("%w: this directory has last run as %s, with another workspace or other -backend-config than %s.\n"+
			"Choose its state again: bazel run %[3]s -- init -reconfigure -backend-config=…\nOr: bazel run %[3]s -- workspace select NAME",
			backend.ErrMovedDirectory, last.Label, t.Label)
	}
	if !isListed {
		last = targets.ofRenamed(t)
	}
	if last.Label == "" || last.Label == t.Label || isStillThere(t.Checkout, last.Label) {
		return nil
	}
	if adopted, err := backend.Adopt(t, target.NewStore(t.Checkout, last.Label)); !adopted {
		return err
	}
	t.Say("Note: %s goes on with the workspace and the backend settings of %s.", t.Label, last.Label)
	return NoteDirectory(t)
}

func moduleOf(t *target.Root) string { return fsutil.Relative(t.Package, t.Source) }

// ofRenamed returns the only line with the target's module, or zero. The plain tool has one choice for each module.
func (targets directoryTargets) ofRenamed(t *target.Root) directoryTarget {
	lines := slices.DeleteFunc(slices.Collect(maps.Values(targets)), func(line directoryTarget) bool { return line.Module != moduleOf(t) })
	if len(lines) != 1 {
		return directoryTarget{}
	}
	return lines[0]
}

// isStillThere tells a copy from a move. Another directory may have taken the place of a moved one.
func isStillThere(checkout, label string) bool {
	_, targets := readDirectory(filepath.Join(checkout, bazellabel.Package(label)))
	return targets[bazellabel.Name(label)].Label == label && mayExist(checkout, label)
}

// NoteDirectory updates the target's line in the file of its directory, and drops those that it has taken over.
func NoteDirectory(t *target.Root) error {
	file, targets := readDirectory(t.Package)
	name, own := bazellabel.Name(t.Label), directoryTarget{Label: t.Label, Module: moduleOf(t), Choice: choiceOf(t)}
	if t.IsUpstream || targets[name] == own || own.Choice == "" && targets[name].Label == "" {
		return nil
	}
	delete(targets, name)
	for other, last := range targets {
		if last.Choice == own.Choice && !mayExist(t.Checkout, bazellabel.Of(bazellabel.Package(t.Label), other)) {
			delete(targets, other)
		}
	}
	if own.Choice != "" {
		targets[name] = own
	}
	if err := os.Mkdir(filepath.Dir(file), 0o755); err == nil { // a repository that never runs the plain tool may not ignore it
		if err := fsutil.Save(filepath.Join(filepath.Dir(file), ".gitignore"), "*\n"); err != nil {
			return err
		}
	}
	return fsutil.SaveJSON(file, targets)
}
