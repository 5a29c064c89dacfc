package install

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
	"rules_tf_mirror/tools/internal/targets/run/root/workdir"
)

// readLock returns the lock file that counts for a run. One that Git does not track never overrides a pin: it is treated as missing
// then, and notice says so.
func readLock(ctx context.Context, t *target.Root, dir workdir.Dir) (lock *lockfile.DependencyLock, notice string, err error) {
	if lock, err = dir.ReadLock(); err != nil {
		return nil, "", err
	}
	conflict := t.Contents.FindPinConflict(lock)
	isInCheckout := lock.Path == filepath.Join(t.Source, stage.LockFile)
	verifiesProviders := slices.Contains(t.Contents.Mirror.ProviderLocks, t.Show(lock.Path))
	if conflict == nil || !isInCheckout || verifiesProviders {
		return lock, "", nil
	}
	untracked, err := lockfile.Untracked(ctx, t.Checkout, []string{lock.Path})
	if err != nil || !untracked[lock.Path] {
		return lock, "", err
	}
	action := "Replacing"
	if dir.IsStaged() {
		action = "Ignoring"
	}
	notice = fmt.Sprintf("%s %s, which Git does not track: it has %s %s, and the pins of %s count instead.",
		action, t.Show(lock.Path), conflict.Provider.Short(t.Tool), conflict.Version, t.Label)
	return &lockfile.DependencyLock{Path: lock.Path, Missing: true}, notice, nil
}
