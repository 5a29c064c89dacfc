package environment

import (
	"path/filepath"

	"github.com/bazel-contrib/bazel-gazelle/v2/rule"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Checkout is the top directory of a workspace. Its methods take relative directories, and read them as they are on disk.
type Checkout string

// BuildFile returns the BUILD file of a directory. It is empty if it cannot be read.
func (c Checkout) BuildFile(dir string) *rule.File {
	if f, err := rule.LoadFile(fsutil.BuildFile(filepath.Join(string(c), dir)), dir); err == nil {
		return f
	}
	return rule.EmptyFile("", dir)
}

// List is a Lister.
func (c Checkout) List(dir string) (files, dirs []string) {
	dir = filepath.Join(string(c), dir)
	for _, name := range fsutil.Names(dir) { // a pattern may name a directory that does not exist
		if fsutil.IsRegular(filepath.Join(dir, name)) {
			files = append(files, name)
		} else {
			dirs = append(dirs, name)
		}
	}
	return files, dirs
}

// IsReplaced reports whether a root is a default root that stands beside generated environments.
func (c Checkout) IsReplaced(dir, name string) bool {
	return HasDefaultName(name) && IsReplaced(c.BuildFile(dir), name)
}

// IsRetired reports whether a root was generated for an environment that no directive describes any more.
func (c Checkout) IsRetired(dir, name string) bool { return IsRetired(dir, name, c.BuildFile, c.List) }
