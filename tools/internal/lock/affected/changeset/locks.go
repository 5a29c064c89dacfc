package changeset

import (
	"context"
	"path"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/support/git"
)

// dropGeneratedLocks forgets the changes of dependency lock files that pin nothing, now and in the base. Each run writes such a file
// anew, also if it is tracked.
func (d *Diff) dropGeneratedLocks(ctx context.Context) {
	for file, status := range d.status {
		if path.Base(file) != ".terraform.lock.hcl" {
			continue
		}
		if status != git.Deleted && !lockfile.IsGenerated([]byte(ReadText(file))) {
			continue
		}
		if status == git.Added || lockfile.IsGenerated([]byte(d.OldText(ctx, file))) {
			delete(d.status, file)
		}
	}
}
