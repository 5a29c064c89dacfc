// Package fsutil writes files atomically, and walks, links and copies directory trees. It follows symbolic links, as
// terraform does when it reads a module.
package fsutil

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"syscall"
)

// Walk calls visit for root and for every regular file and directory below it, in lexical order. name has slashes and
// is "." for root. visit may return fs.SkipDir for a directory. Dangling links and links to an enclosing directory
// are left out; every other error ends the walk.
func Walk(root string, visit func(name string, info fs.FileInfo) error) error {
	var walk func(name string, parents []fs.FileInfo) error
	walk = func(name string, parents []fs.FileInfo) error {
		info, err := os.Stat(filepath.Join(root, name))
		switch {
		case name != "." && (errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ELOOP)):
			return nil
		case err != nil:
			return err
		case info.Mode().IsRegular():
			return visit(name, info)
		case !info.IsDir() || slices.ContainsFunc(parents, func(parent fs.FileInfo) bool { return os.SameFile(parent, info) }):
			return nil
		}
		if err := visit(name, info); errors.Is(err, fs.SkipDir) {
			return nil
		} else if err != nil {
			return err
		}
		entries, err := os.ReadDir(filepath.Join(root, name))
		for _, entry := range entries {
			if err == nil {
				err = walk(path.Join(name, entry.Name()), append(slices.Clip(parents), info))
			}
		}
		return err
	}
	return walk(".", nil)
}

// Link links a file, or each file of a directory. The links point to real paths, because from may be in a sandbox that
// is gone afterwards. Without symbolic links, as on Windows without developer mode, it makes hard links or copies.
func Link(from, to string) error {
	from, err := filepath.Abs(from)
	if err != nil {
		return err
	}
	return Walk(from, func(name string, info fs.FileInfo) error {
		if info.IsDir() {
			return nil
		}
		link := filepath.Join(to, name)
		real, err := filepath.EvalSymlinks(filepath.Join(from, name))
		if err = errors.Join(err, os.MkdirAll(filepath.Dir(link), 0o755)); err != nil {
			return err
		}
		if err := os.Symlink(real, link); err == nil || errors.Is(err, fs.ErrExist) {
			return err
		}
		if os.Link(real, link) == nil {
			return nil
		}
		return CopyFile(real, link, info.Mode())
	})
}

// Copy makes a writable copy of a file or directory. The copy has regular files only.
func Copy(from, to string) error {
	return Walk(from, func(name string, info fs.FileInfo) error {
		if info.IsDir() {
			return os.MkdirAll(filepath.Join(to, name), 0o755)
		}
		return CopyFile(filepath.Join(from, name), filepath.Join(to, name), info.Mode()|0o200)
	})
}

// CopyFile replaces to with a copy of from, as Replace does.
func CopyFile(from, to string, mode fs.FileMode) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	return Replace(to, in, mode)
}

// CopyWithMode is CopyFile with the mode of from.
func CopyWithMode(from, to string) error {
	info, err := os.Stat(from)
	if err != nil {
		return err
	}
	return CopyFile(from, to, info.Mode())
}

// Replace writes a file atomically, and creates its directory. It replaces a link rather than writing through it.
func Replace(path string, content io.Reader, mode fs.FileMode) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	// A kill leaves this file. With the extension in its name, the pattern *.tfstate* keeps Git from committing the copy of a state.
	out, err := os.CreateTemp(filepath.Dir(path), fmt.Sprintf(".tfmirror-*%.16s.tmp", filepath.Ext(path)))
	if err != nil {
		return err
	}
	_, err = io.Copy(out, content)
	if err = errors.Join(err, out.Chmod(mode.Perm()), out.Close()); err == nil {
		err = os.Rename(out.Name(), path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(out.Name()))
	}
	return nil
}

// Write is Replace for content in memory.
func Write(path string, content []byte, mode fs.FileMode) error {
	return Replace(path, bytes.NewReader(content), mode)
}
