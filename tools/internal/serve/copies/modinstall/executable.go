package modinstall

import "rules_tf_mirror/tools/internal/serve/packages/stage"

// listExecutable completes the stamp of an earlier release. If the package cannot be fetched, the copy serves as it is.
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

// restoreExecutable is for the artifact of a CI job, which loses the modes of scripts, so that an apply would fail midway. It only
// warns, because the tool itself accepts such a copy, and the scripts may be unused.
func (d *directory) restoreExecutable(key string, names []string) {
	if err := d.copyOf(key).RestoreExecutable(names); err != nil {
		d.warn("cannot make the scripts in %s executable again: %v", d.show(d.packageDir(key)), err)
	}
}
