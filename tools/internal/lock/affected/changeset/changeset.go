// Package changeset compares a workspace with a Git commit: its files, its settings in MODULE.bazel, its records and its locked packages.
// It does not know which directories use them. `tflock --changed` and //:roots ask it for a reason why a plan may differ.
//
// Paths are absolute, with slashes. A reason is a short sentence, and is empty if nothing has changed.
package changeset

import (
	"cmp"
	"context"
	"path"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
)

// Set is what has happened in a workspace since a commit.
type Set struct {
	*Diff
	Workspace string // without symbolic links
	Tool      provider.Tool

	All        string // a reason that holds for every root module
	Libraries  string // a reason that holds for the root modules that other extensions and repository rules can affect
	Terragrunt string // a reason if its locked release differs

	OwnNames []string // of the main repository

	pins     pins
	versions versions
	loads    map[string][]string // a cache, by file
}

// Since compares a workspace, whose path has no symbolic links, with a commit.
func Since(ctx context.Context, workspace, commit string, tool provider.Tool) (c *Set, err error) {
	c = &Set{Workspace: filepath.ToSlash(workspace), Tool: tool, loads: map[string][]string{}}
	if c.Diff, err = readDiff(ctx, c.Workspace, commit); err != nil {
		return nil, err
	}
	c.compareVersionsFiles(ctx)
	c.comparePins(ctx)
	return c, nil
}

// Path returns the absolute path of one that is relative to the workspace.
func (c *Set) Path(name string) string { return path.Join(c.Workspace, name) }

// Describe turns a changed file into a reason. No file is no reason.
func (c *Set) Describe(file string) string {
	if file == "" {
		return ""
	}
	verb := cmp.Or(map[string]string{git.Added: "was added", git.Deleted: "was deleted"}[c.status[file]], "changed")
	return fsutil.Relative(c.Workspace, file) + " " + verb
}

// IsCompared reports whether the reasons of the Set account for the content of a file, such as MODULE.bazel or providers.json.
func (c *Set) IsCompared(file string) bool { return c.pins.compared[file] }

// OfProvider says how the package of a provider's version has changed. Without a version, any change of that provider counts.
func (c *Set) OfProvider(source, version string) string {
	return c.pins.reasons[c.providerSubject(source).at(version)]
}

// OfModule says how any version of a remote module has changed. It is for a caller whose record does not have that module.
func (c *Set) OfModule(source string) string { return c.pins.reasons[c.moduleSubject(source)] }

// OfBlock says how the package that a record's block selects has changed. Other versions of that source do not count.
func (c *Set) OfBlock(b tfversions.Block) string {
	switch {
	case b.Kind == fact.OfProvider:
		return c.OfProvider(b.Source, b.Version)
	case fact.IsRegistryModule(b.Source):
		return c.pins.reasons[packageSubject(b.Source, b.Version)]
	}
	atCommit := packageSubject(module.AtCommit(b.Source, b.Version), "")
	return cmp.Or(c.pins.reasons[atCommit], c.pins.reasons[packageSubject(b.Source, "")])
}

// OfAnyPackage is for a root module whose providers and remote modules are not all known.
func (c *Set) OfAnyPackage() string { return c.pins.first }
