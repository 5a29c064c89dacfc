package fsutil

import (
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"rules_tf_mirror/tools/internal/support/xslices"
)

// Size returns the bytes in and below a directory, as far as it can be read.
func Size(dir string) (size int64) {
	_ = Walk(dir, func(_ string, info fs.FileInfo) error {
		size += info.Size()
		return nil
	})
	return size
}

// Names returns the sorted names in a directory, as far as it can be read. A missing directory has none.
func Names(dir string) (names []string) {
	entries, _ := os.ReadDir(dir)
	return xslices.Map(entries, os.DirEntry.Name)
}

// LinkDir makes a symbolic link to a directory. It replaces another link, and fails if there is a copy in its place.
func LinkDir(dir, link string) error {
	if old, _ := os.Readlink(link); old == dir {
		return nil
	}
	_ = os.Remove(link) // a copy stays, and makes Symlink fail
	if err := os.MkdirAll(filepath.Dir(link), 0o755); err != nil {
		return err
	}
	return os.Symlink(dir, link)
}

// RemoveOlder removes the files of a directory that have not changed for some time, as far as it can.
func RemoveOlder(dir string, age time.Duration) {
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil && time.Since(info.ModTime()) > age {
			_ = os.Remove(filepath.Join(dir, entry.Name()))
		}
	}
}
