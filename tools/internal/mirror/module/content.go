package module

import (
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/mod/sumdb/dirhash"
)

// contentHash returns the h1: hash of a folder's files. It is the same for a checkout and every kind of archive of it:
// what is named .git is left out, a link counts as a file that holds its target, and modes do not count (R-MOD-55).
func contentHash(dir string) (string, error) { return contentHashBelow("", dir) }

// contentHashBelow returns the contentHash that a folder's files would have below a top directory.
func contentHashBelow(top, dir string) (string, error) {
	names, err := listFiles(dir)
	if err != nil {
		return "", err
	}
	if top != "" {
		top += "/"
	}
	for i, name := range names {
		names[i] = top + name
	}
	return dirhash.Hash1(names, func(name string) (io.ReadCloser, error) {
		path := filepath.Join(dir, filepath.FromSlash(name[len(top):]))
		if target, err := os.Readlink(path); err == nil {
			return io.NopCloser(strings.NewReader(filepath.ToSlash(target))), nil
		}
		return os.Open(path)
	})
}

// listFiles returns the names of files and links, sorted, with slashes.
func listFiles(dir string) (names []string, err error) {
	err = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.Name() == ".git" && entry.IsDir():
			return fs.SkipDir
		case entry.IsDir() || entry.Name() == ".git":
			return nil
		}
		name, err := filepath.Rel(dir, path)
		names = append(names, filepath.ToSlash(name))
		return err
	})
	return names, err
}
