package buildgen

import (
	"os"
	"path"
	"slices"

	"rules_tf_mirror/tools/internal/support/git"
)

// HasOnlyConflicts reports whether something cannot be read, and a merge conflict explains that for every such directory.
func (w *Workspace) HasOnlyConflicts() bool {
	found := false
	for _, d := range w.tree.all {
		if suspects := w.tree.suspects(d); len(suspects) > 0 {
			if !slices.ContainsFunc(suspects, w.tree.hasConflict) {
				return false
			}
			found = true
		}
	}
	return found
}

// suspects returns the files that may be why a directory cannot be read: its BUILD file, its lock file, and the configurations of
// itself and the modules that it calls. A directory that can be read has none.
func (t *tree) suspects(d *directory) (names []string) {
	if d.broken != "" {
		names = append(names, d.broken)
	}
	if d.read == nil || d.isValid() {
		return names
	}
	names = append(names, path.Join(d.path, dependencyLock))
	modules := []*directory{d}
	for _, call := range d.read.Local {
		if called := t.dirs[call.Dir]; called != nil {
			modules = append(modules, called)
		}
	}
	for _, module := range modules {
		for _, name := range module.configuration {
			names = append(names, path.Join(module.path, name))
		}
	}
	return names
}

func (t *tree) hasConflict(name string) bool {
	text, _ := os.ReadFile(t.abs(name)) // an unreadable file has been reported
	return git.FindConflict(text) != nil
}
