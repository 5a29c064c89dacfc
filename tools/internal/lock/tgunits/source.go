package tgunits

import (
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/support/git"
)

// locateSource reads a source as Terragrunt does: tfr:// names a registry's module, and what is no URL or its shorthand is a path.
func locateSource(
	t *buildtree.Tree, d *buildtree.Directory, source terragrunt.UnitSource, findings *buildtree.Findings,
) (u config.Unit, isFound bool) {
	if source.Text == "" {
		return u, false
	}
	u = config.Unit{File: t.Abs(d.UnitFile()), Line: source.Line}
	if strings.HasPrefix(source.Text, "tfr:") {
		literal := terragrunt.Unit{Source: terragrunt.Value{Text: source.Text}, Version: terragrunt.Value{Text: source.Version}}
		u.Source, u.Version, _ = literal.RemoteSource()
		parsed, err := module.ParseSource(u.Source, t.Tool)
		return u, err == nil && parsed.IsRegistry()
	}
	if parsed, err := module.ParseSource(source.Text, t.Tool); err == nil && !parsed.IsRegistry() {
		u.Source = source.Text
		return u, true
	}
	source.Text, _, _ = strings.Cut(source.Text, "?") // Terragrunt ignores the ref of a path
	u.Dir, isFound = locateDirectory(t, d, source, findings)
	return u, isFound
}

// locateDirectory returns the absolute directory of a local source, and whether it is a module.
func locateDirectory(t *buildtree.Tree, d *buildtree.Directory, source terragrunt.UnitSource, findings *buildtree.Findings) (string, bool) {
	written := path.Join(d.Path, filepath.ToSlash(source.Text))
	if spelling := t.OtherSpelling(written); spelling != "" {
		findings.Problem("%s:%d: the source is %s, but the directory is %s. Correct the case", d.UnitFile(), source.Line, written, spelling)
		written = spelling
	}
	if filepath.IsLocal(written) && git.InAbsentSubmodule(t.Abs(written)) { // reading it fails, so the unit keeps its versions
		return t.Abs(written), true
	}
	dir := t.Real(written) // other checkouts lack what is outside the workspace
	if dir == "" || path.IsAbs(source.Text) {
		return "", false
	}
	return t.Abs(dir), hasConfiguration(t.Abs(dir), t.Tool)
}

// hasConfiguration also sees the files that the tree leaves out.
func hasConfiguration(dir string, tool provider.Tool) bool {
	entries, _ := os.ReadDir(dir)
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool { return filekind.IsConfiguration(e.Name(), tool) })
}

func mayHaveTests(dir string, tool provider.Tool) bool {
	entries, _ := os.ReadDir(dir) // reading the source reports an error
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool { return e.Name() == "tests" || filekind.IsTest(e.Name(), tool) })
}
