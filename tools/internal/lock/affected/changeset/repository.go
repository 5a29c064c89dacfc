package changeset

import (
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/bazelignore"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// addRepository notes the path attribute of a local repository.
func (c *Set) addRepository(dir string) {
	if top := filepath.ToSlash(fsutil.Absolute(c.Workspace, dir)); ignores(top, c.Workspace) {
		c.pins.around = append(c.pins.around, top)
		return
	}
	c.pins.named = append(c.pins.named, dir, c.Path(dir))
}

// ignores reports whether the .bazelignore of a repository covers a directory, as a module's does for its examples.
func ignores(repository, dir string) bool {
	return bazelignore.Read(repository).Covers(fsutil.Relative(repository, dir))
}

// changeAround returns a changed file of the repositories around the workspace.
func (c *Set) changeAround() string {
	return c.WithinExcept(func(file string) bool { return fsutil.IsWithin(c.Workspace, file) }, c.pins.around...)
}
