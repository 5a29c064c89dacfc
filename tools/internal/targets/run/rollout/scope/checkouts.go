package scope

import (
	"context"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
)

// checkouts finds the other checkouts in a workspace: worktrees, and the clones and copies that Git ignores. Bazel takes their packages
// for the workspace's own, and their roots have the same states as those. Directories are relative to the workspace, with slashes.
type checkouts struct {
	workspace string
	patterns  []string // absolute; one that begins in such a checkout selects its roots
}

func (c checkouts) abs(dir string) string { return filepath.Join(c.workspace, filepath.FromSlash(dir)) }

func (c checkouts) isNamed(dir string) bool {
	return slices.ContainsFunc(c.patterns, func(pattern string) bool {
		return strings.HasPrefix(pattern, "//") && fsutil.IsWithin(dir, graph.Package(pattern))
	})
}

func (c checkouts) isPassedOver(ctx context.Context, dir string) bool {
	// If Git ignores the whole workspace, as a repository in the home directory may, it says nothing about its parts.
	return !c.isNamed(dir) && c.ignores(ctx, dir) && !c.ignores(ctx, ".")
}

func (c checkouts) ignores(ctx context.Context, dir string) bool {
	repo, _, _ := git.Find(c.abs("MODULE.bazel"))
	return repo != nil && repo.WorkTree(c.workspace).Ignores(ctx, "./"+dir)
}

var deletablePackage = lazyregexp.New(`^[\w./@+=~ -]+$`)

// worktreePackages returns the packages of the repository's other worktrees. Bazel must not even load them: they resolve labels in this
// workspace, which may lack what their branch has.
func (c checkouts) worktreePackages(ctx context.Context) (packages []string) {
	for _, dir := range git.WorktreesBelow(ctx, c.workspace) {
		if !c.isNamed(dir) {
			packages = append(packages, c.packagesIn(dir)...)
		}
	}
	return packages
}

func (c checkouts) packagesIn(dir string) (packages []string) {
	_ = filepath.WalkDir(c.abs(dir), func(file string, entry fs.DirEntry, err error) error { // Bazel reports what is unreadable
		if err != nil || !fsutil.IsBuildFile(entry.Name()) {
			return nil
		}
		if pkg := fsutil.Relative(c.workspace, filepath.Dir(file)); deletablePackage.MatchString(pkg) {
			packages = append(packages, pkg)
		}
		return nil
	})
	return packages
}

// dropRoots removes the roots of clones and copies. Their packages stay, since a root of this workspace may depend on one.
func (c checkouts) dropRoots(ctx context.Context, labels []string) []string {
	isForeign := map[string]bool{".": false}
	var check func(dir string) bool
	check = func(dir string) bool {
		if _, isKnown := isForeign[dir]; !isKnown {
			isForeign[dir] = check(path.Dir(dir)) || c.isTop(dir) && c.isPassedOver(ctx, dir)
		}
		return isForeign[dir]
	}
	return slices.DeleteFunc(labels, func(label string) bool { return check(path.Clean(graph.Package(label))) })
}

func (c checkouts) isTop(dir string) bool {
	return fsutil.Exists(c.abs(dir+"/.git")) || fsutil.Exists(c.abs(dir+"/MODULE.bazel"))
}

// load returns the graph of the patterns, without the roots of other checkouts.
func (c checkouts) load(ctx context.Context, bazel *graph.Bazel) (*graph.Graph, error) {
	own := *bazel
	own.DeletedPackages = c.worktreePackages(ctx)
	g, err := own.Load(ctx, c.patterns)
	if err != nil {
		return nil, err
	}
	g.Roots = c.dropRoots(ctx, g.Roots)
	return g, nil
}

// All returns the graph of all roots of a workspace, without those of other checkouts in it.
func All(ctx context.Context, bazel *graph.Bazel) (*graph.Graph, error) {
	return checkouts{workspace: bazel.Workspace}.load(ctx, bazel)
}
