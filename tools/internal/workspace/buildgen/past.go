package buildgen

import (
	"context"
	"maps"
	"path"
	"slices"
	"sync"

	"github.com/bazelbuild/bazel-gazelle/rule"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/model/deployment"
	"rules_tf_mirror/tools/internal/model/deployment/committed"
	"rules_tf_mirror/tools/internal/model/environment"
	"rules_tf_mirror/tools/internal/model/inventory"
)

// lastCommit is the roots of HEAD. Each function returns nil if there is no commit, or Git cannot supply it.
type lastCommit struct {
	inventory func() *inventory.Inventory // its file, or else its rules
	rules     func() *inventory.Inventory
}

func readLastCommit(ctx context.Context, t *tree, tool provider.Tool, e evaluator) (c lastCommit) {
	c.rules = sync.OnceValue(func() *inventory.Inventory {
		rules, err := committed.Workspace{Dir: t.top, Tool: tool, Offline: true}.Rules(ctx, e.deployments, t.committedRoots)
		if err != nil {
			e.findings.warn("the roots are not compared with those of the last commit: %v", err)
		}
		return rules
	})
	c.inventory = sync.OnceValue(func() *inventory.Inventory {
		if file := inventoryAt(ctx, t, "HEAD"); file != nil {
			return file
		}
		return c.rules()
	})
	return c
}

// committedRoots is a committed.Describer. It takes the rules of unchanged BUILD files from the tree.
func (t *tree) committedRoots(changed map[string][]byte, isFile func(string) bool) (described []deployment.Deployment) {
	for _, d := range committedPackages(t, changed) {
		for _, r := range d.rulesOf(rootKind) {
			mark, _ := environment.MarkOf(r)
			written := deployment.Written{Label: d.label(r.Name()), Attribute: r.Attr, Split: d.splitLabel, IsFile: isFile, Mark: mark}
			described = append(described, written.Describe())
		}
	}
	return described
}

// committedPackages returns the directories with their committed BUILD files, given those that may have changed.
func committedPackages(t *tree, changed map[string][]byte) (all []*directory) {
	for _, d := range t.all {
		if _, isChanged := changed[d.path]; !isChanged && d.file != nil {
			all = append(all, d)
		}
	}
	for _, dir := range slices.Sorted(maps.Keys(changed)) {
		nearest := dir
		for t.dirs[nearest] == nil {
			nearest = path.Dir(nearest)
		}
		d := &directory{path: dir, config: t.dirs[nearest].config}
		isExcluded := t.dirs[dir] == nil && t.hasBuildFile(dir)
		if file, err := rule.LoadData(t.abs(path.Join(dir, "BUILD.bazel")), d.pkg(), changed[dir]); err == nil && !isExcluded {
			d.file = file
			all = append(all, d)
		}
	}
	return all
}

func (t *tree) hasBuildFile(dir string) bool {
	return t.isRegular(path.Join(dir, "BUILD.bazel")) || t.isRegular(path.Join(dir, "BUILD"))
}
