package buildtree

import (
	"os"
	"path"
	"slices"

	"rules_tf_mirror/tools/internal/support/git"
)

// HasOnlyConflicts reports whether something cannot be read, and a merge conflict explains that for every such directory.
func (t *Tree) HasOnlyConflicts() bool {
	found := false
	for _, d := range t.All {
		if suspects := t.suspects(d); len(suspects) > 0 {
			if !slices.ContainsFunc(suspects, t.hasConflict) {
				return false
			}
			found = true
		}
	}
	return found
}

// suspects returns the files that may be why a directory cannot be read: its BUILD file, its lock file, and the configurations of
// itself and the modules that it calls. A directory that can be read has none.
func (t *Tree) suspects(d *Directory) (names []string) {
	if d.BrokenFile != "" {
		names = append(names, d.BrokenFile)
	}
	if d.Read == nil || d.IsValid() {
		return names
	}
	names = append(names, path.Join(d.Path, DependencyLock))
	modules := []*Directory{d}
	for _, call := range d.Read.Local {
		if called := t.Dirs[call.Dir]; called != nil {
			modules = append(modules, called)
		}
	}
	for _, module := range modules {
		for _, name := range module.Configuration {
			names = append(names, path.Join(module.Path, name))
		}
	}
	return names
}

func (t *Tree) hasConflict(name string) bool {
	text, _ := os.ReadFile(t.Abs(name)) // an unreadable file has been reported
	return git.FindConflict(text) != nil
}
