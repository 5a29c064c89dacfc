package locktarget

import (
	"context"
	"maps"
	"path"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/lock/tgunits"
	"rules_tf_mirror/tools/internal/mirror/verifier"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// write changes the files, for the lock target and for sync. Each file is replaced whole, in an order that lets the next run repair
// what a killed one has left. Only a committed .terraform.lock.hcl needs the same command again; see pin.ErrOverruledEdit.
//
//  1. The locked.tfversions files, which decide the versions.
//  2. mirror_json gets its lines and its decisions. If the run ends here, the extension fetches the missing facts.
//  3. MODULE.bazel.lock gets its facts, and then the .terraform.lock.hcl files their versions.
//  4. The BUILD files get the new versions, which are locked by then.
func write(ctx context.Context, g gathered, c choice, verified *verifier.Report, rules []buildtree.Change) (warnings []string, err error) {
	editsLockfile := slices.ContainsFunc(verified.Edits, func(e verifier.Edit) bool { return e.Path == g.Verify.Lockfile })
	if server := lockfile.FindServer(g.Executable, g.Verify.Lockfile); server != nil {
		defer lockfile.KeepSpare(ctx, g.Verify.Lockfile)
		server.ClearNotice()
		if len(verified.Failures) == 0 {
			server.NoteLock(headOf(ctx, g))
		}
		if editsLockfile {
			err = server.PrepareEdit(ctx, g.Verify.Notice)
		} else {
			err = server.CheckStopped()
		}
		if err != nil {
			warnings = append(warnings, err.Error())
		}
	}
	removeLeftovers(g, c)
	var steps []func() error
	for _, edit := range c.edits {
		steps = append(steps, func() error { return edit.apply(g.checkout) })
	}
	for _, edit := range mirrorEdits(g, c, verified.Facts) {
		steps = append(steps, func() error { return edit.stored.replace(edit.file) })
	}
	for _, edit := range verified.Edits {
		steps = append(steps, edit.Apply)
	}
	steps = append(steps, func() error { return g.locks.restoreMarks(g.checkout) })
	if len(rules) > 0 {
		steps = append(steps, func() error { return g.rules.workspace.Write(rules) })
	}
	for _, step := range steps {
		if err := step(); err != nil {
			return nil, err
		}
		if g.AfterWrite != nil {
			g.AfterWrite()
		}
	}
	return warnings, nil
}

// removeLeftovers removes the temporary files of a killed run, which `git add --all` would commit. That run may have had other flags, so
// this looks beside every file that any run can write.
func removeLeftovers(g gathered, c choice) {
	fsutil.RemoveLeftovers(g.dir, filepath.Base(g.Verify.Lockfile), filekind.Inventory, tgunits.RepoFile)
	if g.record.path != "" {
		fsutil.RemoveLeftovers(filepath.Dir(g.record.path), filepath.Base(g.record.path))
	}
	dirs := slices.AppendSeq([]string{".", path.Dir(g.mirror.name)}, maps.Keys(c.files))
	for _, consumer := range c.plan.Consumers {
		dirs = append(dirs, consumer.LockDir(), path.Dir(consumer.LockFile()))
	}
	if w := g.rules.workspace; w != nil {
		for _, d := range w.Tree.All {
			if d.IsPackage {
				dirs = append(dirs, d.Path)
			}
		}
	}
	names := append([]string{tfversions.FileName, lockFile}, fsutil.BuildFiles...)
	for _, dir := range distinct(dirs) {
		fsutil.RemoveLeftovers(g.abs(dir), names...)
	}
}
