package buildgen

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/bazel-contrib/bazel-gazelle/v2/rule"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/lock/buildfiles"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/lock/tgunits"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
	"rules_tf_mirror/tools/internal/targets/sync/moduledata"
	"rules_tf_mirror/tools/internal/targets/sync/review"
	"rules_tf_mirror/tools/internal/targets/sync/rootset"
)

// Workspace runs the steps, and keeps their results. It implements buildfiles.Rules.
type Workspace struct {
	*buildfiles.Workspace

	// Set by Open.
	lock      lockTarget
	inventory rootset.InventoryFile

	// Set by Read.
	*rootset.Set

	// Set by Generate.
	rootset.Settled
	Orphans []deployment.Orphan // states that have lost their root since the last commit
}

// Open adds the inventory to the BUILD files of a workspace.
func Open(ctx context.Context, files *buildfiles.Workspace) (*Workspace, error) {
	recorded, err := rootset.ReadInventory(ctx, files.Tree)
	if err != nil {
		return nil, err
	}
	untracked := sync.OnceValue(func() map[string]bool { return findUntrackedLocks(ctx, files.Tree, files.Tree.Modules) })
	return &Workspace{Workspace: files, lock: lockTarget{files.LockTarget, untracked}, inventory: recorded}, nil
}

// Written returns what the rules say before the modules are read.
func (w *Workspace) Written() buildfiles.Written {
	lists := slices.Collect(maps.Values(rootset.WrittenLists(w.Tree)))
	return buildfiles.Written{HasVersions: slices.ContainsFunc(lists, pin.Lists.HasVersions), Unmanaged: rootset.Unmanaged(w.Tree)}
}

// Read reads the modules, and finds the root modules. It fails for a value of Moves that names nothing.
func (w *Workspace) Read(ctx context.Context, remote config.RemoteFunc) (err error) {
	w.Tree.ReadModules(remote)
	w.Set, err = rootset.Find(ctx, w.Tree, w.inventory, rootset.Options{Moves: w.Moves, Prune: w.Prune, OnlyPins: w.OnlyPins}, &w.Findings)
	return err
}

// Generate returns the BUILD files that have to change. Call it once.
func (w *Workspace) Generate() []buildtree.Change {
	t, findings := w.Tree, &w.Findings
	w.Settled = w.Settle()
	data := moduledata.Collect(t, maintainedModules(t, findings), w.UsedValues, w.IsCheck, findings)
	review.Run(t, w.Set, review.Options{
		ToolVersion: w.ToolVersion, IsToolLocal: w.IsToolLocal, UsedValues: w.UsedValues, HasUnits: tgunits.Exist(t),
	}, findings)
	lang := &terraform{
		tree: t, roots: w.Set, data: data, usedGroups: findUsedGroups(t), findings: findings,
		lockRules: map[*buildtree.Directory][]*rule.Rule{w.lock.Pkg: w.lock.rules(t, t.Modules, w.All)},
	}
	changes := lang.generate()
	recorded, orphans := w.UpdateInventory(w.IsCheck)
	w.Orphans = orphans
	w.Problems, w.Warnings = buildtree.Sorted(w.Problems), buildtree.Sorted(w.Warnings)
	return append(changes, recorded...)
}

// Summarize tells what Generate has done. Call it after any Write.
func (w *Workspace) Summarize(ctx context.Context) buildfiles.Summary {
	s := buildfiles.Summary{
		Modules: len(w.Tree.Modules), Roots: len(w.All), Continued: w.Continued(), Restored: w.Restored(),
		Broken: w.Broken, Replaced: w.Replaced, Removed: w.Removed,
	}
	for _, orphan := range w.Orphans {
		s.Orphans = append(s.Orphans, orphan)
	}
	if len(w.All) > 0 && inventory.IsUntracked(ctx, w.Dir) {
		s.Warnings = append(s.Warnings, inventory.Untracked)
	}
	return s
}

// maintainedModules returns the valid modules whose rules sync writes, and reports what reading the configurations has found.
func maintainedModules(t *buildtree.Tree, findings *buildtree.Findings) (maintained []*buildtree.Directory) {
	for _, d := range t.Modules {
		if d.IsCustom || !d.IsWritable || len(d.ModuleRules) == 1 && d.ModuleRules[0].ShouldKeep() {
			continue
		}
		findings.Problems = append(findings.Problems, d.Read.Errors...)
		findings.Warnings = append(findings.Warnings, d.Read.Warnings...)
		if d.IsValid() {
			maintained = append(maintained, d)
		}
	}
	return maintained
}
