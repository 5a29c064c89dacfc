package changed

import (
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/bazelignore"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// addRepository notes the path attribute of a local repository.
func (c *Change) addRepository(dir string) {
	if top := filepath.ToSlash(fsutil.Absolute(c.workspace, dir)); ignores(top, c.workspace) {
		c.pins.around = append(c.pins.around, top)
		return
	}
	c.pins.named = append(c.pins.named, dir, c.path(dir))
}

// ignores reports whether the .bazelignore of a repository covers a directory, as a module's does for its examples.
func ignores(repository, dir string) bool {
	return bazelignore.Read(repository).Covers(fsutil.Relative(repository, dir))
}

// changeAround returns a changed file of the repositories around the workspace.
func (c *Change) changeAround() string {
	return c.withinExcept(func(file string) bool { return fsutil.IsWithin(c.workspace, file) }, c.pins.around...)
}
