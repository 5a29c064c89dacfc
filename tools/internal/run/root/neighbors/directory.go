package neighbors

import (
	"context"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/deployment"
	"rules_tf_mirror/tools/internal/run/root/target"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// FollowDirectory keeps an undeclared root from using the settings of a directory that has had its path before. The plain tool's record
// moves with the directory, and a target's stays with the label. So after a swap the target starts as a new one, and what it had becomes
// the record of a target that is gone.
func FollowDirectory(ctx context.Context, t *target.Root) error {
	last, now := t.Store.Directory(), fsutil.DirectoryID(t.Package)
	switch {
	case last == now:
		return nil
	case last == "" || t.IsDeclared() || !hasTakenPlaceOf(t, last):
		return t.Store.NoteDirectory(now)
	}
	return t.Store.Retire(ctx, now)
}

// hasTakenPlaceOf tells a move from a directory that was merely written again, as by a checkout of another branch.
func hasTakenPlaceOf(t *target.Root, last string) bool {
	return slices.ContainsFunc(Runs(t), func(r Run) bool { return r.IsMovedHere }) || isPackageOfRoot(t.Checkout, last)
}

// isPackageOfRoot takes a fsutil.DirectoryID.
func isPackageOfRoot(checkout, directory string) bool {
	return slices.ContainsFunc(Written(checkout), func(d deployment.Deployment) bool {
		return fsutil.DirectoryID(filepath.Join(checkout, deployment.Package(d.Label))) == directory
	})
}
