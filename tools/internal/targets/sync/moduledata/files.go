package moduledata

import (
	"slices"

	"rules_tf_mirror/tools/internal/format/config/fileref"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

var (
	// Paths in a module that describe the project. They are data only if an expression refers to them.
	projectFile = lazyregexp.New(`^(\.|(README|CHANGELOG|LICENSE|WORKSPACE)[^/]*$|(MODULE|REPO)\.bazel$)`)
	// So are pages and their images.
	documentation = lazyregexp.New(`(?i)\.(md|markdown|mdx|rst|adoc)$|^docs?/.*\.(png|jpe?g|gif|svg|drawio|pdf)$`)
	// Paths in a module that default_srcs in files.bzl matches.
	defaultSource = lazyregexp.New(`^((tests/(.*/)?)?[^/]*\.((tf|tofu)(\.json)?|tfmock\.(hcl|json))|` +
		`(tests/)?[^/]*\.(tfvars(\.json)?|(tf|tofu)test\.(hcl|json)))$`)
)

// isAnywhere reports whether a computed path below a directory could be anywhere in the repository.
func isAnywhere(t *buildtree.Tree, p fileref.Path, dir string) bool {
	return p.Partial && dir == "." && t.Dirs["."].ModuleName == ""
}

// reachesSubpackages reports whether a module's path below a directory may mean files of the packages there. For a computed path above
// the module, those would be all its neighbors.
func reachesSubpackages(d *buildtree.Directory, p fileref.Path, dir string) bool {
	_, isAbove := buildtree.Below(dir, d.Path)
	return !p.Partial || !isAbove
}

// packageFiles returns the files below a directory, without project files and subpackages other than fixtures.
func packageFiles(t *buildtree.Tree, d *buildtree.Directory) []string {
	return slices.DeleteFunc(t.FilesBelow(d, false), func(name string) bool {
		rel, _ := buildtree.Below(d.Path, name)
		return projectFile.MatchString(rel) || buildtree.IsReserved(name) && !buildtree.IsReserved(d.Path)
	})
}
