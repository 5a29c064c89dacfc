// Package rulesarchive reads the archive of rules_tf_mirror's sources that the installer writes, and identifies the helper's among them.
package rulesarchive

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/klauspost/compress/gzip"
)

// Files are contents by their paths, with slashes.
type Files map[string][]byte

// Read returns the regular files of an archive. The caller has verified it.
func Read(archive []byte) (Files, error) {
	inflated, err := gzip.NewReader(bytes.NewReader(archive))
	if err != nil {
		return nil, err
	}
	files := Files{}
	for entries := tar.NewReader(inflated); ; {
		header, err := entries.Next()
		if errors.Is(err, io.EOF) {
			return files, nil
		} else if err != nil {
			return nil, err
		}
		if header.Typeflag == tar.TypeReg {
			files[header.Name] = make([]byte, header.Size)
			if _, err := io.ReadFull(entries, files[header.Name]); err != nil {
				return nil, err
			}
		}
	}
}

// list returns the wanted files below a directory. It skips what the go command skips.
func list(checkout fs.FS, dir string, wanted func(string) bool) (names []string, err error) {
	err = fs.WalkDir(checkout, dir, func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		skipped := entry.Name() == "testdata" || strings.ContainsAny(entry.Name()[:1], "._")
		switch {
		case skipped && entry.IsDir():
			return fs.SkipDir
		case !skipped && !entry.IsDir() && wanted(name):
			names = append(names, name)
		}
		return nil
	})
	return names, err
}

// ReadSources returns the files of a checkout that belong in the archive, as they are on disk, so it needs no .git. It selects them by
// name, which keeps stray files out of the user's repository.
func ReadSources(checkout fs.FS) (Files, error) {
	names := []string{"BUILD.bazel", "LICENSE", "MODULE.bazel", "go.mod", "go.sum", "tools/BUILD.bazel"}
	for dir, wanted := range map[string]func(string) bool{"tf": isStarlark, "tools/internal": isCompiled, "tools/tfmirror": isCompiled} {
		found, err := list(checkout, dir, wanted)
		if err != nil {
			return nil, err
		}
		names = append(names, found...)
	}
	files := Files{}
	for _, name := range names {
		content, err := fs.ReadFile(checkout, name)
		if err != nil {
			return nil, err
		}
		files[name] = bytes.ReplaceAll(content, []byte("\r\n"), []byte("\n"))
	}
	return files, nil
}

func isStarlark(name string) bool {
	return path.Ext(name) == ".bzl" || path.Base(name) == "BUILD.bazel"
}

// isCompiled reports whether a file is a source of the helper. It must agree with tf/private/repositories/helper_cache.bzl.
func isCompiled(name string) bool {
	if name == "go.mod" || name == "go.sum" {
		return true
	}
	return (path.Ext(name) == ".go" || path.Ext(name) == ".asc") && !strings.HasSuffix(name, "_test.go")
}

// Digest identifies what the helper is compiled from. tf/private/repositories/helper_cache.bzl computes it too.
func (f Files) Digest() string {
	hash := sha256.New()
	for _, name := range slices.Sorted(maps.Keys(f)) {
		if isCompiled(name) {
			fmt.Fprintf(hash, "%s\x00%s\x00", name, f[name])
		}
	}
	return fmt.Sprintf("%x", hash.Sum(nil))
}
