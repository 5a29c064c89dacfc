package inplace

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// Package is an unpacked package. The parent of its directory is scratch space, which the caller removes.
type Package struct {
	Dir        string
	Files      Files
	Executable []string // the sorted names of those files that their owner may run
	IsShared   bool     // its files are copied instead of moved, so it can fill another copy
}

// Unpacked hashes the files in dir, and returns them as a Package that is not shared.
func Unpacked(dir string) Package {
	files := Fingerprint(dir)
	return Package{Dir: dir, Files: files, Executable: executablesIn(dir, files)}
}

// Duplicate copies the package's files to a new directory in the same scratch space, and returns that as a Package that is not shared.
func (p Package) Duplicate() (Package, error) {
	own := Package{Dir: unusedName(p.Dir), Files: p.Files, Executable: p.Executable}
	return own, duplicate(p.Dir, own.Dir)
}

// put moves the package's file or directory from to the place to in a copy. If the package is shared, it moves a duplicate instead. Either
// way one rename creates it, so a kill leaves no partial file there.
func (p Package) put(from, to string) error {
	if !p.IsShared {
		return move(from, to)
	}
	next := unusedName(p.Dir)
	if err := duplicate(from, next); err != nil {
		return err
	}
	return move(next, to)
}

// duplicate copies a file, symbolic link or directory tree to a new path. It keeps links and modes, unlike fsutil.Copy and os.CopyFS. It
// makes no hard links, since a module may write to its files.
func duplicate(from, to string) error {
	info, err := os.Lstat(from)
	switch {
	case err != nil:
		return err
	case info.IsDir():
		return duplicateDir(from, to, info.Mode())
	case info.Mode().IsRegular():
		return duplicateFile(from, to, info.Mode())
	}
	target, err := os.Readlink(from)
	if err != nil {
		return err
	}
	return os.Symlink(target, to)
}

// duplicateDir creates the directory to, which must not exist, duplicates the entries of from into it, and then gives it mode. After an
// error, a partial copy stays.
func duplicateDir(from, to string, mode fs.FileMode) error {
	entries, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	if err := os.Mkdir(to, 0o755); err != nil {
		return err
	}
	for _, entry := range entries {
		if err := duplicate(filepath.Join(from, entry.Name()), filepath.Join(to, entry.Name())); err != nil {
			return err
		}
	}
	return os.Chmod(to, mode)
}

// duplicateFile copies from to the file to, which must not exist, and gives that exactly mode, whatever the umask is. After an error, a
// partial file may stay.
func duplicateFile(from, to string, mode fs.FileMode) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	if _, err = io.Copy(out, in); err == nil {
		err = out.Chmod(mode) // whatever the umask is
	}
	return errors.Join(err, out.Close())
}
