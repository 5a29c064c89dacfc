package buildgen

import (
	"os"
	"path"
	"slices"

	"rules_tf_mirror/tools/internal/support/git"
)

// HasConflicts reports whether a BUILD file, a configuration or a lock file cannot be read because of a merge conflict.
func (w *Workspace) HasConflicts() bool {
	var unread []string
	for _, d := range w.tree.all {
		if d.broken != "" {
			unread = append(unread, d.broken)
		}
		if d.read != nil && !d.isValid() {
			for _, name := range append([]string{dependencyLock}, d.configuration...) {
				unread = append(unread, path.Join(d.path, name))
			}
		}
	}
	return slices.ContainsFunc(unread, func(name string) bool {
		text, _ := os.ReadFile(w.tree.abs(name)) // an unreadable file has been reported
		return git.FindConflict(text) != nil
	})
}
