package locktarget

import (
	"fmt"
	"maps"
	"path"
	"slices"

	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/git"
)

// inAbsentSubmodules returns the directories that have a record but lie in a Git submodule that is not checked out, and a warning about
// them. They keep their records, as in a sparse checkout. A submodule has records if a pattern names it, or if its BUILD files list
// versions.
//
// In a check, it returns nothing if a pattern names such a submodule, so that the records count as gone.
func inAbsentSubmodules(co checkout, patterns buildtree.Patterns) (absent map[string]bool, warnings []string) {
	isAbsent := func(dir string) bool { return git.InAbsentSubmodule(co.abs(dir)) }
	absent = map[string]bool{}
	named := slices.DeleteFunc(slices.Clone(patterns), func(dir string) bool { return !isAbsent(dir) })
	if len(named) > 0 && !co.writes { // a check must not pass for directories that it was told to read, and cannot
		return absent, nil
	}
	for dir, r := range co.versions.roughBook() {
		if named.Match(dir) || r.Role != tfversions.InOwnFile && isAbsent(dir) {
			absent[dir] = true
		}
	}
	if len(absent) > 0 && len(named) == 0 { // emptyPatterns warns of the named ones
		warnings = []string{fmt.Sprintf("%s keeps its versions unread: %v", slices.Sorted(maps.Keys(absent))[0], git.ErrAbsentSubmodule)}
	}
	return absent, warnings
}

// markForeignLocks sets IsForeign and clears IsWritten for each unit whose .terraform.lock.hcl is in a Git submodule that no pattern names.
// An edit of that file could not be committed in this repository.
func markForeignLocks(r rules, locks locksOf) {
	for _, c := range r.units.Consumers {
		if d := r.tree.Dirs[path.Dir(c.LockFile())]; d != nil && d.IsBehindSubmodule {
			locks[c].IsForeign = true
			locks[c].IsWritten = false
		}
	}
}

// goneWithSubmodules returns the directories that count as gone and lie in a Git submodule that is not checked out. A check was told to
// read them, so their records fail it, unlike the record of a missing directory that may only be uncommitted.
func goneWithSubmodules(g gathered) (dirs []string) {
	for dir := range g.input.Gone {
		if git.InAbsentSubmodule(g.abs(dir)) {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}
