package buildgen

import (
	"context"
	"maps"
	"path"
	"slices"
	"sync"

	"github.com/bazelbuild/bazel-gazelle/rule"

	"rules_tf_mirror/tools/internal/format/deployment"
	"rules_tf_mirror/tools/internal/format/deployment/committed"
	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/format/inventory"
	"rules_tf_mirror/tools/internal/format/provider"
)

// lastCommit is the roots of HEAD. Each function returns nil if there is no commit, or Git cannot supply it.
type lastCommit struct {
	inventory func() *inventory.Inventory // its file, or else its rules
	rules     func() *inventory.Inventory
}

func readLastCommit(ctx context.Context, t *tree, tool provider.Tool, e evaluator) (c lastCommit) {
	c.rules = sync.OnceValue(func() *inventory.Inventory {
		rules, err := committedRules(ctx, t, tool, e.deployments)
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

// committedRules returns the entries of the rules in the last commit, or nil. It takes those of unchanged BUILD files from the tree.
func committedRules(ctx context.Context, t *tree, tool provider.Tool, now *deployment.Evaluator) (*inventory.Inventory, error) {
	revision, err := committed.Workspace{Dir: t.top, Tool: tool, Offline: true}.At(ctx, "HEAD")
	if revision == nil {
		return nil, err
	}
	buildFiles, err := revision.ChangedPackages(ctx)
	if err != nil {
		return nil, err
	}
	var described []deployment.Deployment
	for _, d := range committedPackages(t, buildFiles) {
		for _, r := range d.rulesOf(rootKind) {
			mark, _ := environment.MarkOf(r)
			written := deployment.Written{Label: d.label(r.Name()), Attribute: r.Attr, Split: d.splitLabel, IsFile: revision.Has, Mark: mark}
			described = append(described, written.Describe())
		}
	}
	evaluated, err := revision.Evaluate(ctx, described, now)
	if err != nil {
		return nil, err
	}
	return new(inventory.Of(evaluated)), nil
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
