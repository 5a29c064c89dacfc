package modinstall

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/serve/inuse"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Guard returns the guard with which an apply keeps other commands from replacing the module copies in dataDir. It returns the zero value
// if the modules directory is missing, or has only regular files. It takes no lock itself.
func (l *Locked) Guard(dataDir string) inuse.Guard {
	modules := fsutil.Absolute(l.place.Dir, modulesDir(dataDir))
	entries, _ := os.ReadDir(modules)
	if hasCopies := slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return !e.Type().IsRegular() }); !hasCopies {
		return inuse.Guard{}
	}
	return guardOf(modules)
}

// guardOf returns the guard of a modules directory. An apply locks the data directory above it, and a replacement locks the modules
// directory itself.
func guardOf(modules string) inuse.Guard {
	return inuse.Guard{Dir: filepath.Dir(fsutil.RealPath(modules)), Turn: modules}
}

// checkUnused returns inuse.ErrApplying if the call with this key has a copy, and an apply is using the directory's copies. A call without
// a copy has nothing to lose, so it passes.
func (d *directory) checkUnused(key string) error {
	if !fsutil.Exists(d.packageDir(key)) {
		return nil
	}
	if err := inuse.Check(guardOf(d.path).Dir); err != nil {
		return fmt.Errorf("%s: %w", d.show(d.packageDir(key)), err)
	}
	return nil
}

// checkDownloads returns inuse.ErrApplying if an apply is using a copy that Terraform itself is about to replace. Those are the copies of
// unlocked calls whose source or version has changed, or whose called directory is missing. With an upgrade flag, they are all copies, as
// soon as any call is unlocked.
func (w *walk) checkDownloads() error {
	for _, u := range w.unlocked {
		if w.isUpgrade || w.hasChanged(u.call) {
			if err := w.dir.checkUnused(u.call.Key); err != nil {
				return err
			}
		}
	}
	if w.isUpgrade && len(w.unlocked) > 0 && len(w.served) > 0 {
		return w.dir.checkUnused(w.served[0].Key)
	}
	return nil
}

// hasChanged reports whether Terraform would download a call's module again, because its copy is missing or no longer satisfies it. It is
// false for a source that cannot be locked, which has no normal form to compare.
func (w *walk) hasChanged(call config.Call) bool {
	source, err := w.locked.parseCall(call, nil)
	return err == nil && !w.dir.satisfies(call, source)
}
