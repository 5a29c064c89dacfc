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

// Guard stands for the directory's copies, if it has any.
func (l *Locked) Guard(dataDir string) inuse.Guard {
	modules := fsutil.Absolute(l.place.Dir, modulesDir(dataDir))
	entries, _ := os.ReadDir(modules)
	if hasCopies := slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return !e.Type().IsRegular() }); !hasCopies {
		return inuse.Guard{}
	}
	return guardOf(modules)
}

func guardOf(modules string) inuse.Guard {
	return inuse.Guard{Dir: filepath.Dir(fsutil.RealPath(modules)), Turn: modules}
}

// checkUnused returns inuse.ErrApplying if the copy of a call must not be replaced yet. A new call has nothing to lose.
func (d *directory) checkUnused(key string) error {
	if !fsutil.Exists(d.packageDir(key)) {
		return nil
	}
	if err := inuse.Check(guardOf(d.path).Dir); err != nil {
		return fmt.Errorf("%s: %w", d.show(d.packageDir(key)), err)
	}
	return nil
}

// checkDownloads is checkUnused for the copies that the tool itself is about to replace, because some calls are not locked.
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

// hasChanged is false for a source that cannot be locked, which has no normal form to compare.
func (w *walk) hasChanged(call config.Call) bool {
	source, err := w.locked.parseCall(call, nil)
	return err == nil && !w.dir.satisfies(call, source)
}
