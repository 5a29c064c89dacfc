package terragrunt

import (
	"iter"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

// TrackedFiles are the files that Git tracks. A map of a monorepo's files would take longer than evaluating its units.
type TrackedFiles struct {
	dir   string
	names []string // sorted
}

// NewTrackedFiles takes over the names that Git lists in a directory, which is absolute and has no links.
func NewTrackedFiles(dir string, names []string) TrackedFiles {
	slices.Sort(names)
	return TrackedFiles{dir, names}
}

// Has takes the real path of a file.
func (f TrackedFiles) Has(file string) bool {
	_, isListed := slices.BinarySearch(f.names, fsutil.Relative(f.dir, file))
	return isListed && filepath.IsAbs(file)
}

// All yields the absolute path of each file.
func (f TrackedFiles) All() iter.Seq[string] {
	return func(yield func(string) bool) {
		for _, name := range f.names {
			if !yield(filepath.Join(f.dir, name)) {
				return
			}
		}
	}
}
