package inuse

import (
	"context"
	"path/filepath"

	"github.com/gofrs/flock"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

// fileFor returns what is locked in place of a directory, which Windows cannot lock.
func fileFor(dir string) string {
	return fsutil.LockFileOf(filepath.Join(fsutil.RealPath(dir), ".applying"))
}

// holdShared needs no keeper, because on Windows the wrapper stays the tool's parent.
func holdShared(ctx context.Context, dirs, files []string) (release func()) {
	for _, dir := range dirs {
		files = append(files, fileFor(dir))
	}
	var locks []*flock.Flock
	for _, file := range files {
		lock := flock.New(file)
		_, _ = lock.TryRLockContext(ctx, pollInterval) // if that fails, nothing is kept
		locks = append(locks, lock)
	}
	return func() {
		for _, lock := range locks {
			_ = lock.Close()
		}
	}
}

func holderOf(dir string) (process int, isHeld bool) {
	file := fileFor(dir)
	if !fsutil.Exists(file) {
		return 0, false
	}
	lock := flock.New(file)
	defer lock.Close()
	isFree, err := lock.TryLock()
	return 0, err == nil && !isFree
}
