package buildtree

import (
	"path"
	"slices"
	"sort"
	"strings"

	"rules_tf_mirror/tools/internal/format/filekind"
)

// trackedFiles are the files that Git tracks in and below a directory. A map of a monorepo's files would take longer than the lock.
type trackedFiles struct {
	names   []string // sorted, and relative to the workspace
	prefix  int      // the length of the directory's path with its slash
	isInGit bool
}

// from returns the names that do not sort before a path. Like all paths here, that is relative to the directory.
func (f trackedFiles) from(name string) []string {
	return f.names[sort.Search(len(f.names), func(i int) bool { return f.names[i][f.prefix:] >= name }):]
}

func (f trackedFiles) has(name string) bool {
	rest := f.from(name)
	return len(rest) > 0 && rest[0][f.prefix:] == name
}

// below returns the files of a subdirectory.
func (f trackedFiles) below(dir string) trackedFiles {
	const afterSlash = "0"
	rest := f.from(dir + "/")
	f.names = rest[:len(rest)-len(f.from(dir+afterSlash))]
	f.prefix += len(dir) + 1
	return f
}

func (f trackedFiles) mayHaveTerraform() bool {
	return slices.ContainsFunc(f.names, func(name string) bool { return filekind.MayBeTerraform(name[strings.LastIndexByte(name, '/')+1:]) })
}

// within returns the files of Terraform, and the others in some directories, or all files for nil. It lets go of Git's listing.
func (f trackedFiles) within(dirs map[string]bool) trackedFiles {
	if dirs == nil {
		return f
	}
	all := f.names
	f.names = nil
	for _, name := range all {
		dir, base := path.Split(name)
		if dir == "" || dirs[dir[:len(dir)-1]] || filekind.MayBeTerraform(base) {
			f.names = append(f.names, strings.Clone(name))
		}
	}
	return f
}
