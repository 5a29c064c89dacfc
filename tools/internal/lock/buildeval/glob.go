package buildeval

import (
	"os"
	"path"
	"slices"

	"github.com/bmatcuk/doublestar/v4"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// packageFiles is what the globs of a package can match. It is read for the first glob.
type packageFiles struct {
	workspace   *Workspace
	pkg         string
	isRead      bool
	files, dirs []string // relative to the package
}

// HasBuildFile reports whether Bazel takes a directory for a package.
func HasBuildFile(dir string) bool {
	entries, _ := os.ReadDir(dir) // compares names exactly, also where the file system ignores case
	return isPackage(entries)
}

func isPackage(entries []os.DirEntry) bool {
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool { return !e.IsDir() && fsutil.IsBuildFile(e.Name()) })
}

// read lists a directory of the package and those below it. It does not follow links, such as bazel-bin.
func (p *packageFiles) read(dir string) {
	entries, _ := os.ReadDir(p.workspace.abs(path.Join(p.pkg, dir)))
	if dir != "" {
		if isPackage(entries) {
			return
		}
		p.dirs = append(p.dirs, dir)
	}
	for _, entry := range entries {
		switch name := path.Join(dir, entry.Name()); {
		case p.workspace.IsIgnored(path.Join(p.pkg, name)):
		case entry.IsDir():
			p.read(name)
		default:
			p.files = append(p.files, name)
		}
	}
}

// match returns the result of a glob.
func (p *packageFiles) match(include, exclude []string, withDirs bool) []string {
	if !p.isRead {
		p.isRead = true
		p.read("")
	}
	names := slices.Clone(p.files)
	if withDirs {
		names = append(names, p.dirs...)
	}
	slices.Sort(names)
	included, excluded := matcher(include), matcher(exclude)
	return slices.DeleteFunc(names, func(name string) bool { return !included(name) || excluded(name) })
}

// literalInBazel has a meaning only in doublestar's patterns.
var literalInBazel = lazyregexp.New(`[\[\]{}\\]`)

func matcher(patterns []string) func(name string) bool {
	escaped := xslices.Map(patterns, func(pattern string) string { return literalInBazel.ReplaceAllString(pattern, `\$0`) })
	return func(name string) bool {
		return slices.ContainsFunc(escaped, func(pattern string) bool { return doublestar.MatchUnvalidated(pattern, name) })
	}
}
