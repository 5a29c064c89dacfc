// Package neighbors finds the other root modules of a checkout, and their states: in the inventory, in BUILD files and in .bazel-tf.
package neighbors

import (
	"cmp"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

// run is the state that another target has last used in this checkout.
type run struct {
	isDeclared bool
	backend    tfcli.Backend // as recorded
	dir        string        // its working directory
	workspace  string
}

func runOf(t *target.Root, store target.Store) (_ run, hasRun bool) {
	note := backend.ReadNote(t, store)
	return run{
		isDeclared: note.Declared,
		backend:    store.Initialized().Backend,
		dir:        filepath.Join(t.Checkout, note.Dir),
		workspace:  cmp.Or(backend.ReadSelection(store.Binding("workspace")), backend.ReadSelection(store.Data(tfcli.SelectionFile))),
	}, note.HasRun()
}
