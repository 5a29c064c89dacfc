package module

import (
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/mod/sumdb/dirhash"
)

// tree has the paths of a package's files and links, by their names with slashes. What is named .git is left out.
type tree map[string]string

// isInGit reports whether the content hash omits a name. Such an entry is not unpacked, or a publisher could change it unnoticed.
func isInGit(name string) bool { return slices.Contains(strings.Split(name, "/"), ".git") }

// readTree returns the files of a directory.
func readTree(dir string) (tree, error) {
	files := tree{}
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.Name() == ".git" && entry.IsDir():
			return fs.SkipDir
		case entry.IsDir() || entry.Name() == ".git":
			return nil
		}
		name, err := filepath.Rel(dir, path)
		files[filepath.ToSlash(name)] = path
		return err
	})
	return files, err
}

// names returns the names in the order of a walk. The bytes of packed archives depend on it.
func (t tree) names() []string {
	return slices.SortedFunc(maps.Keys(t), func(a, b string) int { return slices.Compare(strings.Split(a, "/"), strings.Split(b, "/")) })
}

// hash returns the content hash, an h1: hash. It is the same for a checkout and every kind of archive of it: a link counts as a
// file that holds its target, and modes do not count (R-MOD-55).
func (t tree) hash() (string, error) {
	return dirhash.Hash1(slices.Collect(maps.Keys(t)), func(name string) (io.ReadCloser, error) {
		if target, err := os.Readlink(t[name]); err == nil {
			return io.NopCloser(strings.NewReader(filepath.ToSlash(target))), nil
		}
		return os.Open(t[name])
	})
}

// move returns the files with their top directory replaced. Either name may be empty.
func (t tree) move(from, to string) tree {
	moved := tree{}
	for name, file := range t {
		moved[path.Join(to, strings.TrimPrefix(name, from+"/"))] = file
	}
	return moved
}

// contentHash returns the content hash of a directory.
func contentHash(dir string) (string, error) {
	files, err := readTree(dir)
	if err != nil {
		return "", err
	}
	return files.hash()
}
