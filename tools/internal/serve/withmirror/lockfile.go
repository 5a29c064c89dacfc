package withmirror

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/support/hub"
)

// ErrLockfileDeleted says that the mirror has versions which the extension has just selected, instead of the committed ones.
var ErrLockfileDeleted = errors.New("MODULE.bazel.lock was deleted or emptied, so the versions may differ from those of HEAD")

// CheckLockfile returns ErrLockfileDeleted until the user has restored the lockfile, or has run the lock target. Bazel empties that file
// without a message, so this may be the user's first sign. executable is with_mirror's own, and extension is the ID of ours.
func CheckLockfile(ctx context.Context, executable, workspace, extension string) error {
	id, err := lockfile.ParseID(extension)
	if err != nil || !lockfile.WasDeleted(ctx, executable, filepath.Join(workspace, "MODULE.bazel.lock"), id) {
		return nil
	}
	return fmt.Errorf("%w.\nTo list the changes, with the command that undoes them, run: bazel run %s", ErrLockfileDeleted, hub.LockTarget())
}
