package inplace

import (
	"os"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

// executablesIn returns sorted names. The result is never nil, so a stamp can tell "none" from "not recorded".
func executablesIn(dir string, files Files) []string {
	names := []string{}
	for name := range files {
		if file := filepath.Join(dir, name); isExecutable(file) && fsutil.IsRegular(file) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func isExecutable(file string) bool { return ownersMode(file)&0o100 != 0 }

// RestoreExecutable makes files executable again, as after a CI artifact has lost their modes. It skips the copy's own files, and those
// that a symbolic link leads to. It replaces a file instead of changing its mode, since it may be a hard link into Terragrunt's store.
func (c Copy) RestoreExecutable(names []string) error {
	for _, name := range names {
		file := c.path(name)
		info, err := os.Lstat(file)
		if err != nil || !info.Mode().IsRegular() || info.Mode()&0o100 != 0 || c.isOwn(name) || !c.isReallyInside(name) {
			continue
		}
		forReaders := info.Mode() & 0o444 >> 2
		if err := fsutil.CopyFile(file, file, info.Mode()|forReaders); err != nil {
			return err
		}
	}
	return nil
}

// isReallyInside is false if the copy is a link, or a directory on the way to the file. A name from a stamp may also have "..".
func (c Copy) isReallyInside(name string) bool {
	inside := filepath.Join(fsutil.RealPath(filepath.Dir(c.Dir)), filepath.Base(c.Dir), name)
	return filepath.IsLocal(name) && fsutil.RealPath(c.path(name)) == inside
}
