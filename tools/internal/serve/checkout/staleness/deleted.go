package staleness

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/shell"
)

// ErrLockfileDeleted says that the mirror has what the extension has just fetched, instead of what the committed lockfile vouches for.
// The record of mirror_json keeps the versions, but only the lockfile has their checksums.
var ErrLockfileDeleted = errors.New("MODULE.bazel.lock was deleted or emptied, and lacks checksums or other entries of HEAD")

// CheckLockfile returns ErrLockfileDeleted if MODULE.bazel.lock was deleted or emptied, until the user has restored it or has run the lock
// target. Bazel empties that file without a message, so this may be the user's first sign. executable is that of the Bazel target that has
// started the command.
func CheckLockfile(ctx context.Context, executable, workspace string) error {
	if !lockfile.WasDeleted(ctx, executable, filepath.Join(workspace, bazelLockfile)) {
		return nil
	}
	head, _ := git.At(workspace, "HEAD") // WasDeleted has read it
	restore := shell.Words("git", "restore", "--source=HEAD", ":/"+head.Path(bazelLockfile))
	return fmt.Errorf("%w.\nTo restore them, run: %s\nTo accept the new entries instead, run: %s",
		ErrLockfileDeleted, restore, hub.LockCommand())
}
