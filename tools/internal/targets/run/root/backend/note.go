package backend

import (
	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/compat"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

// Note is what the launcher knows about terraform's backend record.
type Note struct {
	Dir       string          // the working directory that its paths are relative to, below the workspace
	Attribute string          // Setup.Attributes at the last successful init
	Moved     bool            // the working directory has changed since then
	Plain     string          // the identity of the plain tool's backend when it was last seen
	PlainFile Write           `json:",omitzero"` // of that record, which a repeated init changes too
	Follows   bool            // the target has no backend settings of its own, and takes the plain tool's
	Declared  bool            `json:",omitempty"` // the target has declared its state at the last init
	AsWritten bool            `json:",omitempty"` // no -backend-config has changed where the states are
	Bypassed  []tfcli.Backend // have state while this backend is empty, which has stopped a run
	Added     []tfcli.Flag    `json:",omitempty"` // the -backend-config flags that the user has given to init of a declared root
	// Typed has the settings that the user has given to init of another root, each with a digest of its value in TF_CLI_ARGS* then.
	Typed map[string]string `json:",omitempty"`
}

// Write identifies a file's last write by its size and time. A restored CI artifact has other times too, which Store then shows.
type Write struct{ File, Store string }

// PlainWrite returns the last write of the plain tool's record.
func PlainWrite(t *target.Root) Write {
	return Write{File: digest.Stat(t.PlainData(tfcli.RecordFile)), Store: digest.Stat(t.Store.Marker())}
}

// unknownAttributes is Note.Attribute during an init, which may write the record and then fail. It equals no digest.
const unknownAttributes = "unknown"

// ReadNote returns the note in the store of any target of the checkout.
func ReadNote(t *target.Root, store target.Store) (n Note) {
	fsutil.LoadJSON(store.Binding("backend.json"), &n)
	if n.Dir == "" && store.Initialized().Found {
		n.Dir = compat.RecordDir(t, store)
	}
	return n
}

// OwnNote returns the note of a target.
func OwnNote(t *target.Root) Note { return ReadNote(t, t.Store) }

// HasRun reports whether the target has been initialized in this checkout.
func (n Note) HasRun() bool { return n.Dir != "" }

func saveNote(t *target.Root, n Note) error {
	return fsutil.SaveJSON(t.Store.Binding("backend.json"), n)
}

// NoteBypassed has the next `init -migrate-state` take one of some backends as its source.
func NoteBypassed(t *target.Root, others []tfcli.Backend) error {
	n := OwnNote(t)
	n.Bypassed = others
	return saveNote(t, n)
}
