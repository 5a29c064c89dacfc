package fetch

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"rules_tf_mirror/tools/internal/format/provider"
)

// Target is where packages go: OpenCache or OpenMirror. Several runs may fill the same one at the same time.
type Target interface {
	// Path returns where a package is or will be.
	Path(p Package) string
	// Find reports whether a package is there and undamaged.
	Find(p Package) bool
	// Lock gives the right to add a package, and a directory for that work. waiting is called if it takes long.
	// release removes the directory.
	Lock(ctx context.Context, p Package, waiting func()) (work string, release func(), err error)
	// Add stores a package: a zip in the work directory, whose hash was checked. It appears complete or not at all, and
	// replaces what was there.
	Add(ctx context.Context, p Package, zip string) error
	Close() error
}

// openFolder returns the absolute path of a folder, and makes it if it is missing.
func openFolder(path string) (dir string, err error) {
	if dir, err = filepath.Abs(path); err != nil {
		return "", err
	}
	info, err := os.Stat(dir)
	switch {
	case errors.Is(err, os.ErrNotExist):
		if err = os.MkdirAll(dir, 0o755); err == nil {
			err = os.Chmod(dir, 0o755) // whatever the umask is
		}
	case err == nil && !info.IsDir():
		err = errors.New("it is a file")
	}
	if err != nil {
		err = fmt.Errorf("%s cannot be written: %w", path, err)
	}
	return dir, err
}

// abandoned is the age at which the work directory of another run belongs to a killed one.
const abandoned = 48 * time.Hour

// cache is a Bazel repository cache, the directory of --repository_cache.
//
// Bazel finds a file by its SHA-256 alone, as content_addressable/sha256/<hex>/file, and trusts it without hashing it
// again. So an entry must appear complete. Two writers do no harm, because both rename a file with the same content.
type cache struct{ dir string }

// OpenCache returns a Bazel repository cache. The directory is made if it is missing.
func OpenCache(dir string) (Target, error) {
	dir, err := openFolder(dir)
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		info, err := entry.Info()
		if err == nil && strings.HasPrefix(entry.Name(), temporaryPrefix) && time.Since(info.ModTime()) > abandoned {
			_ = os.RemoveAll(filepath.Join(dir, entry.Name())) // what cannot be removed is in nobody's way
		}
	}
	return cache{dir}, err
}

func (c cache) Close() error { return nil }

func (c cache) Path(p Package) string {
	return filepath.Join(c.dir, "content_addressable", "sha256", p.SHA256, "file")
}

// Find hashes the entry, because Bazel would believe a damaged one.
func (c cache) Find(p Package) bool {
	found, err := provider.FileSHA256(c.Path(p))
	return err == nil && found == p.SHA256
}

// Lock makes nobody wait.
func (c cache) Lock(context.Context, Package, func()) (work string, release func(), err error) {
	work, err = os.MkdirTemp(c.dir, temporaryPrefix)
	return work, func() { _ = os.RemoveAll(work) }, err
}

// Add flushes the content to the disk before the entry has its name.
func (c cache) Add(_ context.Context, p Package, zip string) error {
	f, err := os.OpenFile(zip, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	err = errors.Join(f.Chmod(0o644), f.Sync(), f.Close(), os.MkdirAll(filepath.Dir(c.Path(p)), 0o755))
	if err != nil {
		return err
	}
	err = os.Rename(zip, c.Path(p))
	if err != nil && c.Find(p) {
		return nil // Windows replaces no file that another process has open, and that one is as good
	}
	return err
}
