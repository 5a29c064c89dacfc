package rootset

import (
	"context"
	"maps"
	"path"
	"slices"
	"sync"

	"github.com/bazel-contrib/bazel-gazelle/v2/rule"

	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/model/deployment/committed"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
)

// lastCommit is the roots of HEAD. Each function returns nil if there is no commit, or Git cannot supply it.
type lastCommit struct {
	file      func() *inventory.Inventory // nil also if it has no readable one
	inventory func() *inventory.Inventory // its file, or else its rules
	rules     func() *inventory.Inventory
}

func readLastCommit(ctx context.Context, t *buildtree.Tree, tool provider.Tool, e Evaluator) (c lastCommit) {
	c.rules = sync.OnceValue(func() *inventory.Inventory {
		describe := func(changed map[string][]byte, isFile func(string) bool) []deployment.Deployment {
			return committedRoots(t, changed, isFile)
		}
		rules, err := committed.Workspace{Dir: t.Top, Tool: tool, Offline: true}.Rules(ctx, e.Deployments, describe)
		if err != nil {
			e.findings.Warn("the roots are not compared with those of the last commit: %v", err)
		}
		return rules
	})
	c.file = sync.OnceValue(func() *inventory.Inventory {
		file := inventoryAt(ctx, t, "HEAD")
		if file != nil {
			return file
		}
		if sides := mergeSides(ctx, t, true); sides != nil { // it has both sides of a conflict, in another tool's layout
			return new(sides.Merge(nil))
		}
		return nil
	})
	c.inventory = sync.OnceValue(func() *inventory.Inventory {
		if file := c.file(); file != nil {
			return file
		}
		return c.rules()
	})
	return c
}

// committedRoots describes the roots of the last commit. It takes the rules of unchanged BUILD files from the tree.
func committedRoots(t *buildtree.Tree, changed map[string][]byte, isFile func(string) bool) (described []deployment.Deployment) {
	for _, d := range committedPackages(t, changed) {
		for _, r := range d.RulesOf(buildtree.RootKind) {
			mark, _ := environment.MarkOf(r)
			written := deployment.Written{Label: d.Label(r.Name()), Attribute: r.Attr, Split: d.SplitLabel, IsFile: isFile, Mark: mark}
			described = append(described, written.Describe())
		}
	}
	return described
}

// committedPackages returns the directories with their committed BUILD files, given those that may have changed.
func committedPackages(t *buildtree.Tree, changed map[string][]byte) (all []*buildtree.Directory) {
	for _, d := range t.All {
		if _, isChanged := changed[d.Path]; !isChanged && d.File != nil {
			all = append(all, d)
		}
	}
	for _, dir := range slices.Sorted(maps.Keys(changed)) {
		nearest := dir
		for t.Dir(nearest) == nil {
			nearest = path.Dir(nearest)
		}
		d := &buildtree.Directory{Path: dir, Config: t.Dir(nearest).Config}
		isExcluded := t.Dir(dir) == nil && hasBuildFile(t, dir)
		if file, err := rule.LoadData(t.Abs(path.Join(dir, "BUILD.bazel")), d.Pkg(), changed[dir]); err == nil && !isExcluded {
			d.File = file
			all = append(all, d)
		}
	}
	return all
}

func hasBuildFile(t *buildtree.Tree, dir string) bool {
	return t.IsRegular(path.Join(dir, "BUILD.bazel")) || t.IsRegular(path.Join(dir, "BUILD"))
}

// inventoryAt returns the file of a revision, or nil unless that has a readable one.
func inventoryAt(ctx context.Context, t *buildtree.Tree, name string) *inventory.Inventory {
	revision, _ := git.At(t.Top, name)
	if revision == nil || name == "" {
		return nil
	}
	revision.IsOffline = true
	return inventory.At(ctx, revision)
}
