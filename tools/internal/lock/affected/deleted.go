package affected

import (
	"context"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/lock/affected/changeset"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/debuglog"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// deleted returns the directories that were deployed at the revision, and no longer are. Their states may still have resources.
func (w *workspace) deleted(ctx context.Context) (dirs []string) {
	hasBackend := func(dir string) bool {
		return slices.ContainsFunc(fsutil.Names(dir), func(name string) bool {
			file := path.Join(dir, name)
			return filekind.IsUnitFile(name) || definesDirectory(name) && config.BackendInText(file, changeset.ReadText(file)) != ""
		})
	}
	for _, file := range changeset.Below(w.changes.Changed, w.top) {
		dir, name := path.Dir(file), path.Base(file)
		if !definesDirectory(name) || w.owners.isDeployed[dir] || w.changes.Status(file) == git.Added {
			continue
		}
		wasUnit := w.changes.Status(file) == git.Deleted && !filekind.IsConfiguration(name, provider.OpenTofu) && !w.owners.hasDeployedBelow[dir]
		if wasUnit || config.BackendInText(file, w.changes.OldText(ctx, file)) != "" && !hasBackend(dir) {
			dirs = append(dirs, w.relative(dir))
		}
	}
	for dir, change := range w.changes.RecordChanges() {
		wasGenerated := change.Old != nil && change.Old.Role == tfversions.GeneratedUnit && len(current(change.Old)) > 0
		if wasGenerated && !w.owners.isDeployed[dir] {
			dirs = append(dirs, w.relative(dir))
		}
	}
	return buildtree.Sorted(dirs)
}

// withoutMoved drops the deleted directories whose state a new directory has. It keeps them all if the revision cannot be read.
func (w *workspace) withoutMoved(ctx context.Context, deleted []string) []string {
	isAdded := func(file string) bool {
		return w.changes.Status(file) != git.Deleted && definesDirectory(path.Base(file))
	}
	if len(deleted) == 0 || !slices.ContainsFunc(w.changes.Changed, isAdded) {
		return deleted
	}
	former, err := w.formerlyDeployed(ctx, deleted)
	if err != nil {
		debuglog.Print("cannot tell whether a directory has moved", "error", err)
		return deleted
	}
	return slices.DeleteFunc(deleted, func(name string) bool {
		heir := xslices.Find(w.deployed, func(d *deployed) bool {
			return former[name] != nil && former[d.name] == nil && d.HasStatesOf(former[name].Root)
		})
		if heir != nil {
			debuglog.Print("a directory has moved with its state", "from", name, "to", heir.name)
		}
		return heir != nil
	})
}

// The limits of the copy that formerlyDeployed reads.
const (
	maxCopiedFiles = 50_000
	maxCopiedBytes = 256 << 20
)

// formerlyDeployed returns the deployed directories of the revision, by name. The address of a unit's state may depend on its path and on
// other files, so this evaluates a temporary copy: all configuration, and the files in and above the deleted directories.
func (w *workspace) formerlyDeployed(ctx context.Context, deleted []string) (map[string]*deployed, error) {
	all, err := new(git.Trees).Of(ctx, w.changes.Base)
	if err != nil {
		return nil, err
	}
	isNear := map[string]bool{}
	for _, name := range deleted {
		for _, dir := range withParents(w.path(name)) {
			isNear[dir] = true
		}
	}
	entries := xslices.Filter(all, func(e git.Entry) bool {
		file := path.Join(w.changes.Top, e.Path())
		isConfiguration := definesDirectory(path.Base(file)) || path.Ext(file) == ".hcl" || holdsValues(file) || isBackendFile(file)
		return isConfiguration || isNear[path.Dir(file)] || strings.HasPrefix(string(e), git.SymlinkMode)
	})
	dir, err := fsutil.ScratchDir("tfmirror-base-")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(dir) }() // a failure only leaves files in the temporary directory
	if err := w.changes.Base.CopyTo(ctx, dir, entries, maxCopiedFiles, maxCopiedBytes); err != nil {
		return nil, err
	}
	o, required := w.Options, buildtree.Requirements{Patterns: w.Units.Patterns}
	top := filepath.Join(fsutil.RealPath(dir), fsutil.Relative(w.changes.Top, w.top))
	if o.Tree, err = buildtree.Load(ctx, buildtree.Options{Dir: top, Tool: w.Tree.Tool}, &buildtree.Findings{}); err != nil {
		return nil, err
	}
	o.Tree, _ = o.Tree.ForLocking(required)
	old := &workspace{Options: o, top: filepath.ToSlash(top), isSetByScript: w.isSetByScript}
	err = old.readDeployed(ctx)
	byName := map[string]*deployed{}
	for _, d := range old.deployed {
		byName[d.name] = d
	}
	return byName, err
}
