package backend

import (
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/run/root/compat"
	"rules_tf_mirror/tools/internal/run/root/target"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// note is what the launcher knows about terraform's backend record.
type note struct {
	Dir       string          // the working directory that its paths are relative to, below the workspace
	Attribute string          // Setup.Attributes at the last successful init
	Moved     bool            // the working directory has changed since then
	Plain     string          // the identity of the plain tool's backend when it was last seen
	Follows   bool            // the target has no backend settings of its own, and takes the plain tool's
	Declared  bool            `json:",omitempty"` // the target has declared its state at the last init
	Bypassed  []tfcli.Backend // have state while this backend is empty, which has stopped a run
	Added     []tfcli.Flag    `json:",omitempty"` // the -backend-config flags that the user has given to init of a declared root
}

// unknownAttributes is note.Attribute during an init, which may write the record and then fail.
const unknownAttributes = "unknown"

func readNote(t *target.Root, store target.Store) (n note) {
	fsutil.LoadJSON(store.Binding("backend.json"), &n)
	if n.Dir == "" && store.Record().Found {
		n.Dir = compat.RecordDir(t, store)
	}
	return n
}

func (b *Binding) note() note { return readNote(b.t, b.t.Store) }

func (b *Binding) saveNote(n note) error {
	return fsutil.SaveJSON(b.t.Store.Binding("backend.json"), n)
}
