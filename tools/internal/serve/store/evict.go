package store

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

const (
	markName  = "used"
	markEvery = time.Hour
	keepFor   = 30 * 24 * time.Hour
)

// mark records a use, in a file that neither the identity nor the key of a hash covers. The caller has the entry's lock.
func (e entry) mark() {
	if fsutil.Write(filepath.Join(e.dir, markName), nil, 0o644) != nil { // earlier bundles look only there
		_ = fsutil.Write(markBeside(e.dir), nil, 0o644) // without a mark, the entry is only unpacked again sooner
	}
}

// markBeside returns the mark of users who can write to the store, but not to an entry that another user has unpacked.
func markBeside(dir string) string { return dir + "." + markName }

// unusedFor counts from a mark or the stamp. An entry of an earlier bundle has only the stamp, and a scratch directory has neither.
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

// evict deletes what nobody has used for keepFor, except the needed entries. A command takes an entry's lock before it uses such an
// entry, so it either marks the entry first, or unpacks it again. What cannot be deleted stays.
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
		if isHeld, _ := lock.TryLock(); isHeld && unusedFor(dir) >= keepFor {
			_ = os.RemoveAll(dir)
			_ = os.Remove(markBeside(dir))
		}
		_ = lock.Close()
	}
}
