// Package inuse keeps the files of a running apply, or of a similar command, in place. The tool reads scripts and data files, and starts
// providers, long after it has begun: perhaps only when the user has approved the plan.
//
// The apply has a shared lock on a directory. A lock file would appear in fileset() between a plan and its apply, and a container would not
// find one outside the checkout. keeper_unix.go explains which process has the lock. Where directories cannot be locked, nothing is kept.
package inuse

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

// ErrApplying stops a command that would replace the files of a running command for which tfcli's RunsScripts is true.
var ErrApplying = errors.New("a running apply, test or similar command needs the present files")

// pollInterval is how often a process asks again about a lock or about another process.
const pollInterval = 50 * time.Millisecond

// patience is how long an apply waits for its locks. A Bazel server that is stopped while it collects garbage never gives up its own.
// Tests change it.
var patience = 10 * time.Second

// Guard stands for some files that are replaced together. The zero value stands for none.
type Guard struct {
	Dir  string // has the lock of an apply
	Turn string // if set, has fsutil.LockDir during a replacement. It must differ from Dir, because the two kinds of lock collide on macOS
}

// Hold makes Check fail for the guards, and keeps Bazel from deleting the repositories that have the programs. That lasts until release is
// called or this process ends, even if it has become another program by then. Hold first waits for a replacement that has begun.
func Hold(ctx context.Context, guards []Guard, programs []string) (release func()) {
	var dirs, cacheLocks []string
	for _, g := range guards {
		if g == (Guard{}) {
			continue
		}
		dirs = append(dirs, g.Dir)
		if g.Turn == "" {
			continue
		}
		if endTurn, err := fsutil.LockDir(ctx, g.Turn, func() {}); err == nil {
			defer endTurn()
		}
	}
	for _, program := range programs {
		if lock := cacheLockOf(program); lock != "" && !slices.Contains(cacheLocks, lock) {
			cacheLocks = append(cacheLocks, lock)
		}
	}
	if len(dirs)+len(cacheLocks) == 0 {
		return func() {}
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	return holdShared(ctx, dirs, cacheLocks)
}

// endOfGrace lets the lock of an apply that has just ended expire. A command waits only once, however many copies it asks about.
var endOfGrace = sync.OnceValue(func() time.Time { return time.Now().Add(10 * pollInterval) })

// Check returns ErrApplying if the Dir of a Guard is held. The answer stays true while the caller has fsutil.LockDir on its Turn.
func Check(dir string) error {
	holder, isHeld := holderOf(dir)
	for ; isHeld && time.Now().Before(endOfGrace()); holder, isHeld = holderOf(dir) {
		time.Sleep(pollInterval / 5)
	}
	if !isHeld {
		return nil
	}
	var process string
	if holder > 0 { // one in another container has no number here
		process = fmt.Sprintf(" (process %d)", holder)
	}
	return fmt.Errorf("%w%s, and this command would replace them.\nRun it again when that has ended, or in another checkout",
		ErrApplying, process)
}

// cacheLockOf returns CACHE/gc_lock for a file in CACHE/HASH/ENTRY, and "" for any other file. Bazel 9 unpacks repositories into a cache
// that all checkouts share. An idle server deletes the duplicates there, however recently they were used, unless a command has this lock.
func cacheLockOf(file string) string {
	for dir := fsutil.RealPath(file); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if fsutil.Exists(dir + ".recorded_inputs") {
			return filepath.Join(dir, "..", "..", "gc_lock")
		}
	}
	return ""
}
