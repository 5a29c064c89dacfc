package locktarget

import (
	"context"
	"fmt"
	"sync"

	"rules_tf_mirror/tools/internal/mirror/pin"
)

// Installed says what becomes of the versions that init has installed in the directories that are not locked yet.
type Installed int

// The values of Installed.
const (
	AskAboutInstalled Installed = iota // as KeepInstalled, except that the workspace's first lock may fail with a FirstLockError
	KeepInstalled
	IgnoreInstalled // select what a fresh checkout would get
)

// FirstLockError stops the workspace's first lock before it writes. Only the user knows which of the two versions is deployed.
type FirstLockError struct{ Differences []pin.InstalledDifference }

// Error leaves the list and the flags to the command line.
func (e *FirstLockError) Error() string {
	return "init has installed other versions in this checkout than a fresh checkout would get, so nothing was locked"
}

// checkFirstLock fails with a FirstLockError if the workspace's first lock would keep an installed version that a fresh checkout would not
// get. A directory that Git has not committed cannot have been deployed from another checkout, so it keeps its versions.
func checkFirstLock(ctx context.Context, g gathered, catalog *pin.Catalog, c choice) error {
	if g.Installed != AskAboutInstalled || !isFirstGenerated(g) {
		return nil
	}
	unlockedHead := sync.OnceValue(func() *pin.State {
		head, err := g.pastRecords(g.scope.consumers, g.input.Now.Book).At(ctx, "HEAD")
		if err != nil || hasLocked(g, head) { // there may be no commit
			return nil
		}
		return head
	})
	isCommitted := func(consumer *pin.Consumer) bool { return unlockedHead() != nil && !unlockedHead().Lacks(consumer.Dir) }
	differences, err := catalog.InstalledDifferences(ctx, c.plan, isCommitted)
	switch {
	case err != nil:
		return fmt.Errorf("comparing the installed versions with those of a fresh checkout: %w", err)
	case len(differences) > 0:
		return &FirstLockError{differences}
	}
	return nil
}
