package buildtree

import (
	"path"
	"slices"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// FilesBelow returns the files below a directory, without secrets. Fixtures do not count as subpackages.
func (t *Tree) FilesBelow(d *Directory, subpackages bool) (files []string) {
	for _, name := range d.Files {
		if !filekind.IsSecretName(name) {
			files = append(files, t.Expand(path.Join(d.Path, name))...)
		}
	}
	for _, child := range d.Children {
		if subpackages || !child.IsPackage || child.IsFixture() {
			files = append(files, t.FilesBelow(child, subpackages)...)
		}
	}
	return files
}

// Expand returns the regular files that a directory entry stands for: itself, or those behind a link to a directory.
func (t *Tree) Expand(name string) (files []string) {
	if t.IsRegular(name) {
		return []string{name}
	}
	var visit func(d *Directory, link string)
	visit = func(d *Directory, link string) {
		if d == nil || d.IsPackage {
			return
		}
		for _, base := range d.Files {
			if name := path.Join(link, base); !filekind.IsSecretName(base) && t.IsRegular(name) {
				files = append(files, name)
			}
		}
		for _, child := range d.Children {
			visit(child, path.Join(link, path.Base(child.Path)))
		}
	}
	visit(t.Dirs[t.Real(name)], name)
	return files
}

// ProgramSource matches the sources of the languages that have rules of their own. Shell scripts are not among them: they mostly
// serve the module.
var ProgramSource = lazyregexp.New(`\.(go|proto|pyi?|java|kts?|scala|groovy|clj|rs|c|cc|cpp|cxx|h|hh|hpp|m|mm|swift|cs|fs|` +
	`[cm]?[jt]s|[jt]sx|rb|php|dart|hs|exs?|erl|zig)$`)

// HasProgram reports whether Gazelle may name a target of another language after the directory.
func (d *Directory) HasProgram() bool { return slices.ContainsFunc(d.Files, ProgramSource.MatchString) }

// UnitFile returns the path of a directory's Terragrunt configuration, or "".
func (d *Directory) UnitFile() string {
	for _, name := range filekind.UnitFiles {
		if slices.Contains(d.Files, name) {
			return path.Join(d.Path, name)
		}
	}
	return ""
}

// HasTerragruntFile reports whether a directory has a Terragrunt configuration.
func (d *Directory) HasTerragruntFile() bool { return d.UnitFile() != "" }
