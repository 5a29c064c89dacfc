package module

import (
	"archive/tar"
	"errors"
	"fmt"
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

// packTop is the folder at the top of archives that pack makes. Those of git hosts have one too.
const packTop = "module"

// pack writes the files of a folder as a tar archive, with the modes that git knows. The same commit always gives the same
// bytes, whatever the machine: Bazel finds the archive by its hash.
func pack(dir string, modes map[string]string, out io.Writer) error {
	names, err := listFiles(dir)
	if err != nil {
		return err
	}
	archive := tar.NewWriter(out)
	for _, name := range names {
		if err := packFile(archive, filepath.Join(dir, filepath.FromSlash(name)), packTop+"/"+name, modes[name]); err != nil {
			return err
		}
	}
	return archive.Close()
}

func packFile(archive *tar.Writer, path, name, mode string) error {
	info, err := os.Lstat(path)
	if err != nil {
		return err
	}
	header := &tar.Header{Name: name, Mode: 0o644, Format: tar.FormatPAX}
	if mode == "120000" {
		target, err := os.Readlink(path)
		if err != nil { // git makes a file of it where there are no links
			text, errRead := os.ReadFile(path)
			target, err = string(text), errRead
		}
		header.Typeflag, header.Linkname = tar.TypeSymlink, filepath.ToSlash(target)
		return errors.Join(err, archive.WriteHeader(header))
	}
	if !info.Mode().IsRegular() {
		return fmt.Errorf("%s is not a regular file", name)
	}
	if mode == "100755" {
		header.Mode = 0o755
	}
	header.Size = info.Size()
	in, err := os.Open(path)
	if err != nil {
		return err
	}
	defer in.Close()
	if err := archive.WriteHeader(header); err != nil {
		return err
	}
	_, err = io.Copy(archive, in)
	return err
}
