package changed

import (
	"context"
	"path"

	"rules_tf_mirror/tools/internal/format/lockfile"
)

// dropGeneratedLocks forgets the changes of dependency lock files that pin nothing, now and in the base. Each run writes such a file
// anew, also if it is tracked.
func (d *diff) dropGeneratedLocks(ctx context.Context) {
	for file, status := range d.status {
		if path.Base(file) != ".terraform.lock.hcl" {
			continue
		}
		if status != deleted && !lockfile.IsGenerated([]byte(readText(file))) {
			continue
		}
		if status == added || lockfile.IsGenerated([]byte(d.before(ctx, file))) {
			delete(d.status, file)
		}
	}
}
