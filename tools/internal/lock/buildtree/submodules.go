package buildtree

import (
	"io/fs"
	"slices"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
)

// Requirements are those of a lock target, relative to the workspace.
type Requirements struct {
	Patterns Patterns
	Paths    []string
}

// namesBelow reports whether a requirement begins at or below a directory.
func (r Requirements) namesBelow(dir string) bool {
	return slices.ContainsFunc(slices.Concat([]string(r.Patterns), r.Paths), Patterns{dir}.Match)
}

// findSubmodules returns the directories of the Git submodules in a workspace.
func findSubmodules(top string) (dirs Patterns) {
	for _, dir := range git.Submodules(top) {
		if dir = fsutil.Relative(top, dir); fs.ValidPath(dir) && dir != "." {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

// isBehindSubmodule reports whether the requirements reach a directory only by entering a Git submodule. If lib is one, that holds for
// lib/examples under "...", but not under "lib/..." or "lib/examples".
func (t *Tree) isBehindSubmodule(dir string, r Requirements) bool {
	if !t.submodules.Match(dir) || !r.Patterns.Match(dir) || slices.Contains(r.Paths, dir) {
		return false
	}
	return !slices.ContainsFunc(r.Patterns, func(start string) bool {
		isEntered := func(submodule string) bool {
			return Patterns{submodule}.Match(dir) && !Patterns{submodule}.Match(start)
		}
		return Patterns{start}.Match(dir) && !slices.ContainsFunc(t.submodules, isEntered)
	})
}
