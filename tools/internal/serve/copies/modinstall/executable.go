package modinstall

import "rules_tf_mirror/tools/internal/serve/packages/stage"

// listExecutable adds the names of the executable files to a stamp from an earlier release, which lacks them. For that it fetches pkg and
// unpacks it into a scratch directory, and ignores a failure. It changes the stamp only in memory. The batch keeps the result, or the
// failure, for a later replacement. It does nothing in a refresh, or if the stamp is that of another package.
func (w *walk) listExecutable(key string, pkg *stage.RemoteModule) {
	s := w.dir.stamps[key]
	if s.Executable != nil || !s.isOf(pkg.Package) || w.isRefresh {
		return
	}
	if fresh, err := w.dir.unpackOnce(&w.batch, pkg); err == nil {
		s.Executable = fresh.Executable
		w.dir.stamps[key] = s
	}
}

// restoreExecutable makes the named files of a call's copy executable again. The artifact of a CI job loses the modes of scripts, so that
// an apply would fail midway. A failure only adds a warning, because Terraform itself accepts such a copy, and the scripts may be unused.
func (d *directory) restoreExecutable(key string, names []string) {
	if err := d.copyOf(key).RestoreExecutable(names); err != nil {
		d.warn("cannot make the scripts in %s executable again: %v", d.show(d.packageDir(key)), err)
	}
}
