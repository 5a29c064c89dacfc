package inplace

import (
	"os"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

// executablesIn returns the sorted names of those of files that are regular and executable in dir. The result is never nil, so that a stamp
// can tell "none" from "not recorded".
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

// RestoreExecutable makes the named files executable for whoever can read them, as after a CI artifact has lost their modes. It skips the
// copy's own files, those that a symbolic link leads to, and those that are missing, not regular or executable already. It stops at the
// first error. It replaces a file instead of changing its mode, since it may be a hard link into Terragrunt's store.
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

// isReallyInside reports whether name is a path inside the copy on which no symbolic link lies, including the copy itself. It is also false
// for a name that leads outside with "..", as one from a stamp may.
func (c Copy) isReallyInside(name string) bool {
	inside := filepath.Join(fsutil.RealPath(filepath.Dir(c.Dir)), filepath.Base(c.Dir), name)
	return filepath.IsLocal(name) && fsutil.RealPath(c.path(name)) == inside
}
