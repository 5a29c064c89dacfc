package served

import "rules_tf_mirror/tools/internal/serve/stage"

// restoreExecutable comes before a copy is compared. The artifact of a CI job loses the modes of scripts, and an apply would fail midway.
// It is never an error, because the tool itself accepts such a copy, and the scripts may be unused.
func (w *walk) restoreExecutable(key string, pkg *stage.RemoteModule) {
	d := w.dir
	s := d.stamps[key]
	if s.Executable == nil && s.isOf(pkg.Package) && !w.isRefresh { // an earlier release has not listed them
		if fresh, err := d.unpackOnce(&w.batch, pkg); err == nil {
			s.Executable = fresh.Executable
			d.stamps[key] = s
		}
	}
	if err := d.copyOf(key).RestoreExecutable(s.Executable); err != nil {
		d.warn("cannot make the scripts in %s executable again: %v", d.show(d.packageDir(key)), err)
	}
}
