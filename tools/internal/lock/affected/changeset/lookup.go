package changeset

import (
	"iter"
	"path"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"rules_tf_mirror/tools/internal/format/config/fileref"
	"rules_tf_mirror/tools/internal/support/git"
)

// Reached yields the changed files at or below some paths, following symbolic links. isBelow is false for the file that a path names, and
// for a link or a submodule on the way to it. A file may come more than once.
func (d *Diff) Reached(names ...string) iter.Seq2[string, bool] { return d.follow(names, true) }

// Leading yields the changed file that a path names, and each changed link or submodule on the way to it. No file below the path counts.
func (d *Diff) Leading(name string) iter.Seq2[string, bool] { return d.follow([]string{name}, false) }

func (d *Diff) follow(names []string, descends bool) iter.Seq2[string, bool] {
	const maxDepth = 128 // ends a link that leads below itself
	return func(yield func(file string, isBelow bool) bool) {
		seen := map[string]bool{}
		for queue := slices.Clone(names); len(queue) > 0; queue = queue[1:] {
			name := queue[0]
			if seen[name] || strings.Count(name, "/") > maxDepth {
				continue
			}
			seen[name] = true
			for above := name; above != path.Dir(above); above = path.Dir(above) {
				if d.status[above] != "" && !yield(above, false) {
					return
				}
				if target := d.targets[above]; target != "" {
					queue = append(queue, target+name[len(above):])
				}
			}
			if !descends {
				continue
			}
			for _, file := range Below(d.Changed, name) {
				if !yield(file, true) {
					return
				}
			}
			queue = append(queue, Below(d.Links, name)...)
		}
	}
}

// Within returns a changed file at or below one of the paths, following symbolic links. It is empty if there is none.
func (d *Diff) Within(names ...string) string {
	return d.WithinExcept(func(string) bool { return false }, names...)
}

// WithinExcept is Within, but passes over some of the files that are below a path.
func (d *Diff) WithinExcept(isIrrelevant func(file string) bool, names ...string) string {
	for file, isBelow := range d.Reached(names...) {
		if !isBelow || !isIrrelevant(file) {
			return file
		}
	}
	return ""
}

// Matching yields the changed files that a fileset matches. A link or a submodule counts as a whole, since it may hold matches.
func (c *Set) Matching(p fileref.Path) iter.Seq[string] {
	dir, pattern := p.Matches()
	fixed, _ := doublestar.SplitPattern(pattern)
	top := c.Path(path.Join(dir, fixed))
	p.Name = c.Path(p.Name) // which may be above the workspace
	mayMatch := func(file string) bool {
		isBehindLink := !strings.HasPrefix(file, top+"/") || slices.ContainsFunc(Below(c.Links, top), func(link string) bool {
			return strings.HasPrefix(file+"/", c.targets[link]+"/")
		})
		mayHoldFiles := c.wasNoFile[file] || c.status[file] != git.Deleted && !IsFile(file)
		return p.MayRead(file) || isBehindLink || mayHoldFiles
	}
	return func(yield func(string) bool) {
		for file, isBelow := range c.Reached(top) {
			if (!isBelow || mayMatch(file)) && !yield(file) {
				return
			}
		}
	}
}

// Below returns the part of a sorted list that is in a directory.
func Below(sorted []string, dir string) []string {
	dir = strings.TrimSuffix(dir, "/")
	start, _ := slices.BinarySearch(sorted, dir+"/")
	end, _ := slices.BinarySearch(sorted, dir+string('/'+1))
	return sorted[start:end]
}
