package backend

import (
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

// Adopt gives a target that has never run the workspace and the backend of an undeclared root whose directory it has. As with the plain
// tool, relative paths start from the new directory.
func Adopt(t *target.Root, former target.Store) (adopted bool, err error) {
	note := ReadNote(t, former)
	if !note.HasRun() || note.Declared {
		return false, nil
	}
	for _, name := range []string{"workspace", "chosen/backend", "chosen/workspace", filepath.Join("data", tfcli.RecordFile)} {
		if text := fsutil.Load(former.Binding(name)); text != "" {
			if err := fsutil.Save(t.Store.Binding(name), text); err != nil {
				return false, err
			}
		}
	}
	if wasStaged := t.Store.Contains(filepath.Join(t.Checkout, note.Dir)); !wasStaged {
		note.Dir = t.Show(t.Source)
	}
	note.Bypassed = nil
	err = saveNote(t, note)
	return err == nil, err
}
