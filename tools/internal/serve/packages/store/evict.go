package store

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/inuse"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

const (
	markName  = "used"
	markEvery = time.Hour
	keepFor   = 30 * 24 * time.Hour
)

// mark records a use of the entry by writing its file `used`, or KEY.used if the entry is not writable. Neither the identity nor the key of
// a hash covers that file. The caller must hold the entry's file lock.
func (e entry) mark() {
	if fsutil.Write(filepath.Join(e.dir, markName), nil, 0o644) != nil { // earlier bundles look only there
		_ = fsutil.Write(markBeside(e.dir), nil, 0o644) // without a mark, the entry is only unpacked again sooner
	}
}

// markBeside returns the path KEY.used. It is the mark of users who can write to the store, but not to an entry that another user has
// unpacked.
func markBeside(dir string) string { return dir + "." + markName }

// unusedFor returns the time since the newest of a directory's marks and its stamp was written. An entry of an earlier bundle has only the
// stamp. For a scratch directory, which has neither, it uses the time of the directory itself.
func unusedFor(dir string) time.Duration {
	var last time.Time
	for _, file := range []string{filepath.Join(dir, markName), markBeside(dir), filepath.Join(dir, stampName)} {
		if info, err := os.Stat(file); err == nil && info.ModTime().After(last) {
			last = info.ModTime()
		}
	}
	if info, err := os.Stat(dir); err == nil && last.IsZero() {
		last = info.ModTime()
	}
	return time.Since(last)
}

// Keep returns the guard that protects the store entry which contains file, for as long as an apply runs. For a file outside the store, it
// returns the zero value. If the entry was last marked over an hour ago, Keep marks it, and waits at most ten seconds for its file lock.
// Without that lock, it returns the guard all the same.
//
// Keep needs no Store, because a directory stays linked to an entry when Bazel's own repositories serve its next command. The guard's Turn
// is empty: after the mark, no eviction can be under way.
func Keep(ctx context.Context, file string) inuse.Guard {
	e, isInStore := entryOf(file)
	if !isInStore {
		return inuse.Guard{}
	}
	if unusedFor(e.dir) >= markEvery {
		ctx, cancel := context.WithTimeout(ctx, 10*time.Second) // the lock's holder may be stopped
		defer cancel()
		lock := e.newLock()
		defer lock.Close()
		if isHeld, _ := lock.TryLockContext(ctx, lockPollInterval); isHeld && fsutil.Exists(e.dir) {
			e.mark()
		}
	}
	return inuse.Guard{Dir: e.dir}
}

// entryOf returns the store entry whose unpacked files contain file, after resolving symbolic links. It recognizes an entry by its file
// KEY.lock, so it finds none in an unpacked bundle.
func entryOf(file string) (_ entry, isInStore bool) {
	for path := fsutil.RealPath(file); path != filepath.Dir(path); path = filepath.Dir(path) {
		dir := filepath.Dir(path)
		if filepath.Base(path) == filesName && provider.IsSHA256(filepath.Base(dir)) && fsutil.Exists(dir+lockSuffix) {
			return entry{dir: dir}, true
		}
	}
	return entry{}, false
}

// evict deletes the directories of the store that have not been used for 30 days. It spares the needed entries, those of a running apply,
// and those whose file lock is held. It also deletes scratch directories of that age, and an evicted entry's mark, but never a file
// KEY.lock, which it may even create. It ignores errors.
//
// A command takes the file lock before it uses such an old entry, so it either marks the entry first, or unpacks it again.
func (s *Store) evict(needed []entry) {
	found, _ := os.ReadDir(s.Dir)
	for _, each := range found {
		key, _, _ := strings.Cut(each.Name(), ".")
		dir, owner := filepath.Join(s.Dir, each.Name()), entry{dir: filepath.Join(s.Dir, key)}
		if !each.IsDir() || !provider.IsSHA256(key) || unusedFor(dir) < keepFor {
			continue
		}
		if slices.ContainsFunc(needed, func(e entry) bool { return e.dir == dir }) {
			continue
		}
		lock := owner.newLock()
		if isHeld, _ := lock.TryLock(); isHeld && unusedFor(dir) >= keepFor && inuse.Check(dir) == nil {
			_ = os.RemoveAll(dir)
			_ = os.Remove(markBeside(dir))
		}
		_ = lock.Close()
	}
}
