package changeset

import (
	"path"
	"slices"

	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// BuildFiles returns the paths that the BUILD file of a directory may have.
func BuildFiles(dir string) []string { return []string{dir + "/BUILD.bazel", dir + "/BUILD"} }

// IsPackage reports whether a directory has a BUILD file.
func IsPackage(dir string) bool { return slices.ContainsFunc(BuildFiles(dir), IsFile) }

// PackageOf returns the directory of the package that a file is in.
func (c *Set) PackageOf(file string) string {
	dir := path.Dir(file)
	for len(dir) > len(c.Workspace) && !IsPackage(dir) {
		dir = path.Dir(dir)
	}
	return dir
}

// labelFile returns the file that a label in another file names. It is empty for another repository.
func (c *Set) labelFile(label, in string) string {
	dir, name := bazellabel.Split(label, fsutil.Relative(c.Workspace, c.PackageOf(in)), c.OwnNames...)
	if dir == "" {
		return ""
	}
	return path.Join(c.Workspace, dir, name)
}

// ParseStarlark returns no statements for an invalid file, which Bazel reports.
func ParseStarlark(file, text string) *build.File {
	if parsed, err := build.Parse(file, []byte(text)); err == nil {
		return parsed
	}
	return &build.File{}
}

// Loaded is WithLoads for the working tree.
func (c *Set) Loaded(files ...string) []string { return c.WithLoads(files, ReadText, c.loads) }

// WithLoads returns Starlark files and the files of the workspace that they load, transitively.
func (c *Set) WithLoads(files []string, read func(string) string, cache map[string][]string) []string {
	for i := 0; i < len(files); i++ {
		loads, known := cache[files[i]]
		if !known {
			for _, statement := range ParseStarlark(files[i], read(files[i])).Stmt {
				if load, ok := statement.(*build.LoadStmt); ok {
					loads = append(loads, c.labelFile(load.Module.Value, files[i]))
				}
			}
			cache[files[i]] = loads
		}
		for _, file := range loads {
			if file != "" && !slices.Contains(files, file) {
				files = append(files, file)
			}
		}
	}
	return files
}
