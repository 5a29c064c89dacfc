package install

import (
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/bazelignore"
	"rules_tf_mirror/tools/internal/format/config/fileref"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/workdir"
)

// omits leaves out a package's BUILD files, which would make its copy a part of //..., unless Bazel ignores that directory.
func (m *Modules) omits(dir, name string) bool {
	if !fsutil.IsBuildFile(name) {
		return false
	}
	if _, isKnown := m.isIgnored[dir]; !isKnown {
		m.isIgnored[dir] = bazelignore.Read(m.t.Checkout).Covers(fsutil.Relative(m.t.Checkout, dir)) ||
			strings.Contains(fsutil.Load(filepath.Join(m.t.Checkout, "REPO.bazel")), `"**/`+stage.DataFolder+`"`)
	}
	return !m.isIgnored[dir]
}

// CheckPaths stops if an expression would read a BUILD file that was left out of a remote module.
func (m *Modules) CheckPaths(paths []fileref.Path) error {
	for _, file := range m.Omitted {
		i := slices.IndexFunc(paths, func(p fileref.Path) bool { return workdir.Reads(m.dir, p, file) })
		if i < 0 {
			continue
		}
		p := paths[i]
		return fmt.Errorf("%s:%d: %s reads %s: %w.\nThe module has this file, but it was left out, because Bazel would take its "+
			"directory for a package of this workspace. To install it, add to .bazelignore:\n    %s",
			p.File, p.Line, p.Expression, m.t.Show(file), fs.ErrNotExist, m.t.Show(filepath.Join(m.dir.Path(), stage.DataFolder)))
	}
	return nil
}
