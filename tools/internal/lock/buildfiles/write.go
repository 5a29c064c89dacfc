package buildfiles

import (
	"bytes"
	"fmt"
	"os"
	"slices"

	"golang.org/x/sync/errgroup"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// concurrentWrites hides the latency of flushing each file.
const concurrentWrites = 32

// Write applies changes. Each file is replaced atomically, unless it was edited since it was read.
// The inventory comes last, so that the next run repeats the comparison of an interrupted one.
func (w *Workspace) Write(changes []buildtree.Change) error {
	i := slices.IndexFunc(changes, func(c buildtree.Change) bool { return c.Path == filekind.Inventory })
	if i < 0 {
		return w.writeAll(changes)
	}
	if err := w.writeAll(slices.Concat(changes[:i], changes[i+1:])); err != nil {
		return err
	}
	return w.writeAll(changes[i : i+1])
}

func (w *Workspace) writeAll(changes []buildtree.Change) error {
	var group errgroup.Group
	group.SetLimit(concurrentWrites)
	for _, c := range changes {
		group.Go(func() error {
			if now, _ := os.ReadFile(w.Tree.Abs(c.Path)); !bytes.Equal(now, c.Old) && !bytes.Equal(now, c.New) {
				return fmt.Errorf("%s changed while sync was running. Run it again", c.Path)
			}
			_, err := fsutil.Update(w.Tree.Abs(c.Path), c.New)
			return err
		})
	}
	return group.Wait()
}
