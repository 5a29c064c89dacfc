package affected

import (
	"cmp"
	"context"
	"path"
	"slices"

	"github.com/bmatcuk/doublestar/v4"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/format/toolfile"
	"rules_tf_mirror/tools/internal/lock/affected/changeset"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// reasons returns why each directory is selected, without regard to the states that it reads.
func (w *workspace) reasons() (_ map[string]string, isOwn map[string]bool) {
	f, reasons, isOwn := newFiles(w), map[string]string{}, map[string]bool{}
	anyInput, versionFiles := xslices.Find(w.changes.Changed, f.isInput), w.versionFiles(f)
	for _, d := range w.deployed {
		reason := cmp.Or(w.changes.Describe(f.of(d)), w.versionsReason(d), w.changes.Describe(above(versionFiles, w.path(d.name))))
		if doubt := cmp.Or(w.changes.Describe(anyInput), w.changes.OfAnyPackage()); reason == "" && d.isOpaque && doubt != "" {
			reason = doubt + ", and this configuration cannot be evaluated"
		}
		reasons[d.name], isOwn[d.name] = reason, f.hasOwnChange(d)
	}
	all := cmp.Or(w.changes.All, w.changes.Terragrunt)
	if file := xslices.Find(w.changes.Changed, f.isUnclaimed); file != "" { // only now are all claims known
		all = cmp.Or(all, w.changes.Describe(file)+", and no directory is known to read it")
	}
	for name, reason := range reasons {
		reasons[name] = cmp.Or(reason, all)
	}
	return reasons, isOwn
}

// hasOwnChange reports whether a directory's own files have changed. Its record counts only by itself, because a new provider in a shared
// module changes the records of all callers.
func (f *files) hasOwnChange(d *deployed) bool {
	if f.of(d) == "" {
		change := f.changes.RecordChangeOf(f.path(d.name))
		return !current(change.Old).Equal(current(change.Now))
	}
	home := d.name
	if d.stack != "" && stage(d.stack) == stage(d.name) {
		home = d.stack
	}
	dirs := append(f.owners.modulesBelow(f.path(home)), f.path(home))
	return slices.ContainsFunc(dirs, func(dir string) bool {
		return len(f.owned[dir]) > 0 && (d.stack != "" || slices.Contains(d.modules, dir))
	})
}

// isUnclaimed reports whether a changed file may concern any directory, as a -var-file of a script does. An untracked file is more likely
// what a sign-in step or a cache has left.
func (f *files) isUnclaimed(file string) bool {
	return !f.isClaimed[file] && f.isInput(file) && !f.changes.IsUntracked(file) && !f.isIgnored(file)
}

// isIgnored reports whether --ignore matches a file.
func (w *workspace) isIgnored(file string) bool {
	name := w.relative(file)
	return slices.ContainsFunc(w.Ignore, func(pattern string) bool {
		return doublestar.MatchUnvalidated(pattern, name) || doublestar.MatchUnvalidated(pattern+"/**", name)
	})
}

// versionFiles returns and claims the changed files that choose a version of Terraform, by the directory that they apply to.
func (w *workspace) versionFiles(f *files) map[string]string {
	byDir := map[string]string{}
	for _, file := range w.changes.Changed {
		if dir, isVersionFile := toolfile.DirOf(fsutil.Relative(w.changes.Top, file)); isVersionFile {
			byDir[path.Join(w.changes.Top, dir)], f.isClaimed[file] = file, true
		}
	}
	for _, link := range w.changes.Links {
		if dir, isVersionFile := toolfile.DirOf(fsutil.Relative(w.changes.Top, link)); isVersionFile {
			dir = path.Join(w.changes.Top, dir)
			byDir[dir] = cmp.Or(byDir[dir], f.find(query{name: link, isExact: true}))
		}
	}
	return byDir
}

// above returns the value of a directory, or of the nearest one above it that has a value.
func above(byDir map[string]string, dir string) string {
	value := byDir[dir]
	for parent := range parents(dir) {
		value = cmp.Or(value, byDir[parent])
	}
	return value
}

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
