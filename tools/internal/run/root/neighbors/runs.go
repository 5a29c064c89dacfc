// Package neighbors finds the other root modules of a checkout, and their states: in BUILD files, in .bazel-tf and through Bazel.
package neighbors

import (
	"cmp"
	"os"
	"path/filepath"
	"time"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/run/root/backend"
	"rules_tf_mirror/tools/internal/run/root/target"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Run is another target that has run in this checkout.
type Run struct {
	Label        string
	Exists       bool // its BUILD file still has its name, and is not that of another directory
	IsMovedHere  bool // its directory has become the target's package
	HasMovedAway bool // it is what the target itself had, and its directory is another root's package now
	IsDeclared   bool
	IsAsWritten  bool          // see backend.Note
	Follows      bool          // likewise
	Written      string        // likewise
	Backend      tfcli.Backend // as recorded
	Dir          string        // its working directory
	Workspace    string        // the last one that it has used
	Selected     time.Time     // when the user selected that; zero if they did not
}

// Runs returns the other targets that have run in the checkout, and what the target itself had before its directory was replaced.
func Runs(t *target.Root) (all []Run) {
	directory := fsutil.DirectoryID(t.Package)
	for _, store := range t.Store.Others() {
		note := backend.ReadNote(t, store)
		pkg := store.Package()
		label := "//" + pkg + ":" + store.TargetName()
		wasHere := directory != "" && store.Directory() == directory
		concernsOthers := store.IsRetired() && !wasHere && label != t.Label
		if !note.HasRun() || concernsOthers {
			continue
		}
		build := fsutil.Load(target.BuildFile(filepath.Join(t.Checkout, pkg)))
		isMovedHere := wasHere && (store.IsRetired() || filepath.Join(t.Checkout, pkg) != t.Package)
		n := Run{
			Label:        label,
			Exists:       backend.MayDeclare(build, store.TargetName()) && !isMovedHere && !store.IsRetired(),
			IsMovedHere:  isMovedHere,
			HasMovedAway: store.IsRetired() && !wasHere && isPackageOfRoot(t.Checkout, store.Directory()),
			IsDeclared:   note.Declared,
			IsAsWritten:  note.AsWritten,
			Follows:      note.Follows,
			Written:      note.Written,
			Backend:      store.Record().Backend,
			Dir:          filepath.Join(t.Checkout, note.Dir),
			Workspace:    cmp.Or(backend.ReadSelection(store.Binding("workspace")), backend.ReadSelection(store.Data(tfcli.SelectionFile))),
		}
		if !note.Declared {
			n.Selected = selectionTime(store)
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
	if err != nil || backend.ReadSelection(followed) == tfcli.DefaultWorkspace || store.Record().IsHosted() {
		return time.Time{}
	}
	return info.ModTime()
}
