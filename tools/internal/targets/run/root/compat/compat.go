// Package compat reads what earlier releases have left in .bazel-tf and in states. Up to format generation 2, every root was
// staged. tools/tfmirror/testdata/frozen/README.md lists the generations.
package compat

import (
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

// RecordDir returns the working directory of a backend record that has no note, below the workspace.
func RecordDir(t *target.Root, store target.Store) string { return t.Show(store.Staged(t.Module)) }

// Workspace returns the default workspace if such a release has run in it, and nothing otherwise. They ignored the plain
// tool's selection, and left an empty file.
func Workspace(store target.Store) string {
	if used := store.Binding("accepted", tfcli.DefaultWorkspace); fsutil.Exists(used) && fsutil.Load(used) == "" {
		return tfcli.DefaultWorkspace
	}
	return ""
}
