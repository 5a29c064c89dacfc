// Package bazellabel reads and writes the labels and target patterns of the main repository.
//
// Directories are relative to the workspace, with slashes. The top directory is ".".
package bazellabel

import (
	"path"
	"slices"
	"strings"

	"github.com/bazelbuild/buildtools/labels"
)

// Package returns the directory of a label's package.
func Package(label string) string { return path.Clean(labels.Parse(label).Package) }

// Name returns a label's target name.
func Name(label string) string { return labels.Parse(label).Target }

// Of returns the label of a target in a directory.
func Of(dir, name string) string {
	if dir == "." {
		dir = ""
	}
	return "//" + dir + ":" + name
}

// Split returns the package directory and the name of a label that is written in a directory. Both are empty for another repository.
// ownNames are further names of the main one.
func Split(label, in string, ownNames ...string) (dir, name string) {
	parsed := labels.ParseRelative(label, in)
	if parsed.Repository != "" && !slices.Contains(ownNames, parsed.Repository) {
		return "", ""
	}
	return path.Clean(parsed.Package), parsed.Target
}

// AbsolutePattern resolves a target pattern, which may subtract, against a directory, as Bazel does.
func AbsolutePattern(pattern, dir string) string {
	rest := strings.TrimPrefix(pattern, "-")
	// Cleaning would turn live/$UNSET/... into //live/..., and $UNSET/... into //...
	if strings.Contains(rest, "//") || strings.HasPrefix(rest, "/...") || strings.HasPrefix(rest, "@") {
		return pattern
	}
	pkg, _, _ := strings.Cut(rest, ":")
	return strings.TrimSuffix(pattern, rest) + "/" + path.Join("/", dir, pkg) + rest[len(pkg):]
}
