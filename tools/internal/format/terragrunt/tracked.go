package terragrunt

import (
	"iter"
	"path/filepath"
	"slices"
	"strings"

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

// Within yields the absolute path of each file at or below a real path.
func (f TrackedFiles) Within(top string) iter.Seq[string] {
	prefix := fsutil.Relative(f.dir, top)
	if fsutil.IsWithin(top, f.dir) {
		prefix = ""
	}
	start, _ := slices.BinarySearch(f.names, prefix)
	return func(yield func(string) bool) {
		for _, name := range f.names[start:] {
			if !strings.HasPrefix(name, prefix) {
				return
			}
			if isWithin := prefix == "" || name == prefix || name[len(prefix)] == '/'; isWithin && !yield(filepath.Join(f.dir, name)) {
				return
			}
		}
	}
}
