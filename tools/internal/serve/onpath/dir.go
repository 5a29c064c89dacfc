package onpath

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

var installedDir = lazyregexp.New(`/rules_tf_mirror(-+\d+)?/bin/[0-9a-f]{16}$`)

// IsOurs reports whether Install has made a directory, which need not exist anymore.
func IsOurs(dir string) bool { return installedDir.MatchString(filepath.ToSlash(dir)) }

// WithoutOurs returns a value of PATH without the directories of Install.
func WithoutOurs(path string) string {
	const separator = string(os.PathListSeparator)
	return strings.Join(slices.DeleteFunc(strings.Split(path, separator), IsOurs), separator)
}

// CannotInstall returns the error for a cache that cannot be written, with its cure.
func CannotInstall(err error) error {
	advice := ""
	if fsutil.IsDisk(err) {
		advice = ".\nCheck the permissions and the free space, or set XDG_CACHE_HOME or HOME to another directory"
	}
	return fmt.Errorf("cannot create a directory for PATH: %w%s", err, advice)
}

// EmptyDir returns a public directory without entries.
func EmptyDir() (string, error) {
	dir, err := binDir(PublicDir, "empty")
	if err != nil {
		return "", err
	}
	return dir, removeOthers(dir, func(fs.DirEntry) bool { return false })
}

// binDir returns a public directory that is not a link, so that removeOthers cannot reach the user's files.
func binDir(public func(name string) (string, error), name string) (string, error) {
	parent, err := public("bin")
	if err != nil {
		return "", err
	}
	dir := filepath.Join(parent, name)
	if info, err := os.Lstat(dir); err == nil && !info.IsDir() {
		_ = os.Remove(dir) // a parallel run may have been first
	}
	if dir, err = public(filepath.Join("bin", name)); err != nil {
		return "", err
	}
	if info, err := os.Lstat(dir); err != nil || !info.IsDir() {
		return "", fmt.Errorf("%s is not a directory. Remove it", dir)
	}
	return dir, nil
}

// removeOthers removes the entries that we would not write. A CI job may have restored them with ~/.cache, and no checksum covers them.
func removeOthers(dir string, isOurs func(fs.DirEntry) bool) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, entry := range slices.DeleteFunc(entries, isOurs) {
		if err := os.RemoveAll(filepath.Join(dir, entry.Name())); err != nil {
			return fmt.Errorf("%w. with_mirror has not written that file; remove it", err)
		}
	}
	return nil
}

// PublicDir creates a directory that every user can read, since a container's entry point may drop its privileges. It is in the
// user's cache. Without a writable one, all runs of a user share a temporary directory.
func PublicDir(name string) (string, error) { return writableDir(name, publicDir) }

// PrivateDir is PublicDir for a directory that only this user can read.
func PrivateDir(name string) (string, error) { return writableDir(name, privateDir) }

// writableDir also passes over a directory that exists, as after an image's build has run a command in a home that is now read-only.
func writableDir(name string, create func(root, name string) (string, error)) (string, error) {
	if cache, err := os.UserCacheDir(); err == nil {
		if dir, err := create(filepath.Join(cache, "rules_tf_mirror"), name); err == nil && fsutil.IsWritable(dir) {
			return dir, nil
		}
	}
	return temporaryDir(name, create)
}

func temporaryDir(name string, create func(root, name string) (string, error)) (string, error) {
	root, err := filepath.Abs(filepath.Join(os.TempDir(), fmt.Sprint("rules_tf_mirror-", os.Getuid())))
	if err != nil {
		return "", err
	}
	if err := os.MkdirAll(root, 0o755); err != nil {
		return "", fmt.Errorf("%w. Set HOME or TMPDIR to a writable directory", err)
	}
	if !isOnlyMine(root) { // its name is predictable
		return "", fmt.Errorf("another user can change %s. Remove it, or set HOME or TMPDIR to a directory of your own", root)
	}
	return create(root, name)
}

func privateDir(root, name string) (string, error) {
	if err := os.MkdirAll(root, 0o755); err != nil { // the public directories have the same parents
		return "", err
	}
	dir := filepath.Join(root, name)
	return dir, os.MkdirAll(dir, 0o700)
}

// publicDir also opens the parents up to root, whose other directories stay private.
func publicDir(root, name string) (string, error) {
	dir := filepath.Join(root, name)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	for _, each := range []string{root, filepath.Dir(dir), dir} {
		if info, err := os.Stat(each); err == nil && info.Mode()&0o055 != 0o055 {
			_ = os.Chmod(each, info.Mode()|0o055) // a file system without modes still serves this user
		}
	}
	return dir, nil
}
