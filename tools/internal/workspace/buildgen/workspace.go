package buildgen

import (
	"context"
	"path"
	"sync"

	"github.com/bazelbuild/bazel-gazelle/rule"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/moved"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/model/deployment"
	"rules_tf_mirror/tools/internal/workspace/buildtree"
	"rules_tf_mirror/tools/internal/workspace/moduledata"
	"rules_tf_mirror/tools/internal/workspace/review"
	"rules_tf_mirror/tools/internal/workspace/rootset"
	"rules_tf_mirror/tools/internal/workspace/tgunits"
)

// Options describe a workspace.
type Options struct {
	Dir         string // absolute, without symbolic links
	Tool        provider.Tool
	MirrorJSON  string        // the file that tf.download names; empty if all entries are hand-written
	Prune       bool          // drop providers that root modules no longer require
	ToolVersion func() string // of the default toolchain; nil or empty if it is unknown
	IsToolLocal bool          // tf.local supplies that toolchain
	Unabridged  bool          // messages have whole lists

	HasOtherMirrorJSON bool // tf.download names several files, so the lock target has no default

	Moves    []moved.Move
	IsCheck  bool // nothing is written
	OnlyPins bool // Repin follows, instead of Generate

	OnlyFor *buildtree.Requirements // as in buildtree.Options; only with OnlyPins
}

// Workspace runs the steps, and keeps their results.
type Workspace struct {
	Options
	buildtree.Findings

	// Set by Load.
	Tree      *buildtree.Tree
	Resolved  []buildtree.Change // BUILD files whose merge conflicts are all in generated lists
	lock      lockTarget
	inventory rootset.InventoryFile

	// Set by Read.
	Roots *rootset.Set

	// Set by Generate.
	rootset.Settled
	Orphans []deployment.Orphan // states that have lost their root since the last commit
}

// Load walks the workspace, and decides which directories are modules.
func Load(ctx context.Context, o Options) (*Workspace, error) {
	w := &Workspace{Options: o}
	walk := buildtree.Options{
		Dir: o.Dir, Tool: o.Tool, MirrorJSON: o.MirrorJSON, Unabridged: o.Unabridged, Required: o.required, OnlyFor: o.OnlyFor,
	}
	t, err := buildtree.Load(ctx, walk, &w.Findings)
	if err != nil {
		return nil, err
	}
	w.Tree = t
	w.lock = o.lockTarget(t)
	w.lock.untracked = sync.OnceValue(func() map[string]bool { return findUntrackedLocks(ctx, t, t.Modules) })
	if w.inventory, err = rootset.ReadInventory(ctx, t); err != nil {
		return nil, err
	}
	w.Resolved = buildtree.FindConflicts(t, &w.Findings)
	return w, nil
}

func (o Options) lockTarget(t *buildtree.Tree) lockTarget {
	l := findLockTarget(t, o.MirrorJSON)
	if o.MirrorJSON == "" || o.HasOtherMirrorJSON {
		return l
	}
	return l.withDefaults()
}

// required returns the requirements that the lock target has now.
func (o Options) required(t *buildtree.Tree) buildtree.Requirements {
	l := o.lockTarget(t)
	r := buildtree.Requirements{Patterns: l.patterns(l.listed())}
	for _, name := range l.expand(l.listed(), nil) {
		r.Paths = append(r.Paths, path.Join(l.pkg.Path, name))
	}
	return r
}

// Read reads the modules, and finds the root modules. It fails for a value of Moves that names nothing.
func (w *Workspace) Read(ctx context.Context, remote config.RemoteFunc) (err error) {
	w.Tree.ReadModules(remote)
	w.Roots, err = rootset.Find(ctx, w.Tree, w.inventory, rootset.Options{Moves: w.Moves, Prune: w.Prune, OnlyPins: w.OnlyPins}, &w.Findings)
	return err
}

// Generate returns the BUILD files that have to change. Call it once.
func (w *Workspace) Generate() []buildtree.Change {
	t, findings := w.Tree, &w.Findings
	w.Settled = w.Roots.Settle()
	data := moduledata.Collect(t, maintainedModules(t, findings), w.UsedValues, w.IsCheck, findings)
	review.Run(t, w.Roots, review.Options{
		ToolVersion: w.ToolVersion, IsToolLocal: w.IsToolLocal, UsedValues: w.UsedValues, HasUnits: tgunits.Exist(t),
	}, findings)
	lang := &terraform{
		tree: t, roots: w.Roots, data: data, usedGroups: findUsedGroups(t), findings: findings,
		lockRules: map[*buildtree.Directory][]*rule.Rule{w.lock.pkg: w.lock.rules(t, t.Modules, w.Roots.All)},
	}
	changes := lang.generate()
	recorded, orphans := w.Roots.UpdateInventory(w.IsCheck)
	w.Orphans = orphans
	w.Problems, w.Warnings = buildtree.Sorted(w.Problems), buildtree.Sorted(w.Warnings)
	return append(changes, recorded...)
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

// Built returns the providers that the workspace builds. The workspace may be nil.
func (w *Workspace) Built() config.BuiltProviders {
	if w == nil {
		return nil
	}
	return w.Tree.Built.Versions
}

// Counts returns the numbers of modules and of root modules.
func (w *Workspace) Counts() (modules, roots int) { return len(w.Tree.Modules), len(w.Roots.All) }
