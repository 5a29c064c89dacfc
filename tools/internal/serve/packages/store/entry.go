package store

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/gofrs/flock"
	"golang.org/x/sync/errgroup"

	"rules_tf_mirror/tools/internal/serve/packages/unpacked"
	"rules_tf_mirror/tools/internal/support/debuglog"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

const (
	stampName     = "package.json"
	filesName     = "mirror"
	archiveName   = "archive"
	scratchSuffix = ".next"
	lockSuffix    = ".lock"

	lockPollInterval = 50 * time.Millisecond
)

// entry is one directory of the store, with a program, a provider or a module.
type entry struct {
	name      string // for messages
	dir       string
	checksums []string // of the archives that can fill it
	program   string   // how the name of its executable begins; empty for a module

	// unpack makes the directory files from a verified archive, beside which it may leave anything. Only a provider has an h1.
	unpack func(ctx context.Context, archive, sha256, files string) (h1 string, _ error)
	// unpackOnce is an optional shortcut, which verifies the archive itself.
	unpackOnce func(ctx context.Context, archive candidate, files string) (h1 string, _ error)
}

// entryStamp is the content of an entry's package.json.
type entryStamp struct {
	SHA256   string `json:"sha256"`
	Identity string `json:"identity,omitempty"`
	H1       string `json:"h1,omitempty"` // earlier bundles have not written it
}

func (s entryStamp) write(dir string) error {
	text, _ := json.Marshal(s) // strings always encode
	return fsutil.Write(filepath.Join(dir, stampName), text, 0o644)
}

// readStamp returns the entry's package.json. It returns the zero value if that is missing or no JSON, or is not a regular file.
func (e entry) readStamp() (s entryStamp) {
	if file := filepath.Join(e.dir, stampName); fsutil.IsRegular(file) { // a link would lead the wrapper to other files
		fsutil.LoadJSON(file, &s)
	}
	return s
}

// isIntact reports whether an entry has files, they are the very files that were unpacked, and they come from an archive with one of the
// entry's checksums. It compares their identity with the stamp, and does not read them. A restored copy is not intact.
func (e entry) isIntact() bool {
	files := filepath.Join(e.dir, filesName)
	if len(fsutil.ListFiles(files)) == 0 { // all empty directories have one identity, which a restored stamp can name
		return false
	}
	recorded := e.readStamp()
	identity, err := unpacked.Identity(files)
	return err == nil && identity == recorded.Identity && slices.Contains(e.checksums, recorded.SHA256)
}

// isReady reports whether a command may use an entry without taking its file lock: it is intact, and was marked or unpacked within the last
// hour. In an exported store, its files only need their recorded sizes.
func (s *Store) isReady(e entry) bool {
	if s.Exported != nil {
		return s.Exported.check(e) == nil
	}
	return unusedFor(e.dir) < markEvery && e.isIntact()
}

// newLock creates the entry's file KEY.lock if necessary, and returns a lock on it that is not held yet. It replaces anything but a regular
// file there. The file is inside the store, so that hosts and containers find it under any path. It is never deleted, since that could give
// the lock two owners.
func (e entry) newLock() *flock.Flock {
	path := e.dir + lockSuffix
	if info, err := os.Lstat(path); err == nil && !info.Mode().IsRegular() { // from a restored cache; a link may lead anywhere
		_ = os.RemoveAll(path)
	}
	if file, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL, 0o644); err == nil { // flock would create one that other users cannot open
		_ = file.Chmod(0o644) // whatever the umask is
		_ = file.Close()
	}
	return flock.New(path)
}

// fillAll unpacks or marks, in parallel, the entries that are not ready. It begins with the largest archive, so that the others are
// unpacked beside it. Before it unpacks the first, it evicts unused entries. In an exported store, it only checks the sizes of the files.
// It waits for each entry's file lock, and returns the first error, with advice, after all entries have been tried. It reorders and
// overwrites the elements of entries.
func (s *Store) fillAll(ctx context.Context, entries []entry) error {
	if s.Exported != nil {
		return s.Exported.check(entries...)
	}
	entries = slices.DeleteFunc(entries, func(e entry) bool {
		isReady := s.isReady(e)
		if isReady {
			e.log("the store has the package")
		}
		return isReady
	})
	slices.SortFunc(entries, func(a, b entry) int { return cmp.Compare(s.Archives.sizeOf(b), s.Archives.sizeOf(a)) })
	makeRoom := sync.OnceFunc(func() { s.evict(entries) })
	return inParallel(entries, func(e entry) error { return s.explain(e, s.fill(ctx, e, makeRoom)) })
}

func (e entry) log(message string) { debuglog.Print(message, "package", e.name, "in", e.dir) }

// inParallel calls visit for the entries, on as many threads as there are cores, and returns the first error after all calls have ended. It
// visits each directory once, because two modules may have the same package.
func inParallel(entries []entry, visit func(entry) error) error {
	var group errgroup.Group
	group.SetLimit(runtime.GOMAXPROCS(0))
	seen := map[string]bool{}
	for _, e := range entries {
		if !seen[e.dir] {
			seen[e.dir] = true
			group.Go(func() error { return visit(e) })
		}
	}
	return group.Wait()
}

// fill creates the store's directory, and waits for the file lock of an entry. If the entry is intact by then, as after a parallel command,
// fill only marks it as used, even if it could not take the lock. Otherwise it calls makeRoom, and unpacks the entry. If locking or
// unpacking fails, except by an interruption, it deletes the entry's old files.
func (s *Store) fill(ctx context.Context, e entry, makeRoom func()) error {
	if err := os.MkdirAll(s.Dir, 0o755); err != nil {
		return err
	}
	lock := e.newLock()
	defer lock.Close()
	_, err := lock.TryLockContext(ctx, lockPollInterval)
	if e.isIntact() { // then it also serves a user who cannot write to the store
		e.log("the store has the package")
		e.mark()
		return context.Cause(ctx)
	}
	if err == nil {
		e.log("the store lacks the package")
		makeRoom()
		if err = s.fillFromAny(ctx, e); err == nil {
			e.log("unpacked the package into the store")
		}
	}
	if err != nil && ctx.Err() == nil { // a command may go on after this error, and links lead to the old files
		_ = discard(e.dir)
	}
	return err
}

// fillFromAny unpacks an entry from the first archive with which that succeeds. It returns the error of the last archive, or ErrMissing if
// there is none.
func (s *Store) fillFromAny(ctx context.Context, e entry) error {
	err := s.Archives.missing(e)
	for _, archive := range s.Archives.find(e.checksums) {
		if err = e.fillFrom(ctx, archive); err == nil {
			break
		}
	}
	return err
}

// fillFrom verifies an archive, unpacks it into the directory KEY.next, adds the stamp, and then puts the result in the entry's place.
// Until then the old files stay, because a running apply may need them. Afterwards they are deleted. KEY.next is a fixed name, so that the
// next command removes what a killed one has left. If the two directories cannot be exchanged atomically, the old entry goes first, so an
// error can leave none.
func (e entry) fillFrom(ctx context.Context, archive candidate) error {
	scratch := e.dir + scratchSuffix
	if err := discard(scratch); err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	dir := filepath.Join(scratch, "entry")
	h1, err := e.build(ctx, archive, scratch, dir)
	if err != nil {
		return err
	}
	identity, err := unpacked.Identity(filepath.Join(dir, filesName))
	if err != nil {
		return err
	}
	if err := (entryStamp{SHA256: archive.sha256, Identity: identity, H1: h1}).write(dir); err != nil {
		return err
	}
	if exchange(dir, e.dir) == nil {
		return nil
	}
	if os.Rename(e.dir, filepath.Join(scratch, "old")) != nil { // overlayfs cannot rename a directory of the image
		if err := discard(e.dir); err != nil {
			return err
		}
	}
	return os.Rename(dir, e.dir)
}

// discard deletes a directory of the store. If it lacks the permission, it renames the directory to DIR.old-RANDOM instead, which frees the
// name. We can neither empty another user's directory nor move it elsewhere. That user's commands evict it later.
func discard(dir string) error {
	err := os.RemoveAll(dir)
	if errors.Is(err, os.ErrPermission) && os.Rename(dir, dir+".old-"+rand.Text()) == nil {
		return nil
	}
	return err
}

// build verifies an archive, unpacks it into dir/mirror, and returns a provider's h1: checksum. It first tries to do both in one pass. If
// that fails for any reason, it unpacks a verified copy in scratch, so that an error about the contents is always about the locked archive.
func (e entry) build(ctx context.Context, archive candidate, scratch, dir string) (h1 string, _ error) {
	files := filepath.Join(dir, filesName)
	if e.unpackOnce != nil {
		if h1, err := e.unpackOnce(ctx, archive, files); err == nil {
			return h1, nil
		}
		if err := os.RemoveAll(files); err != nil {
			return "", err
		}
	}
	verified := filepath.Join(scratch, archiveName)
	defer os.Remove(verified) // before the entry appears, after which no command would look for the leftovers of a kill
	if err := CopyVerified(ctx, archive.path, verified, archive.sha256); err != nil {
		return "", err
	}
	return e.unpack(ctx, verified, archive.sha256, files)
}

// explain adds advice to an error of filling an entry: how to get a missing or damaged archive again, or what to do about the disk. Other
// errors only get the entry's name, and nil stays nil.
func (s *Store) explain(e entry, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, ErrMissing):
		return fmt.Errorf("%w.\n%s", err, s.Archives.howToRefill())
	case errors.Is(err, ErrMismatch):
		return fmt.Errorf("%s: %w.\nThat file was truncated or replaced. %s", e.name, err, s.Archives.howToRefill())
	case fsutil.IsDisk(err):
		return fmt.Errorf("cannot unpack %s: %w.\nCheck the permissions and the free space. You can delete %s, "+
			"or set XDG_CACHE_HOME or HOME to another directory", e.name, err, s.Dir)
	}
	return fmt.Errorf("%s: %w", e.name, err)
}
