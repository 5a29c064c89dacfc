package changed

import (
	"context"
	"crypto/sha256"
	"fmt"
	"strings"

	"rules_tf_mirror/tools/internal/format/inventory"
)

// Revision identifies the tracked files of a checkout: its commit, followed by a digest of uncommitted edits if it has
// any. It is empty outside a git repository.
func Revision(ctx context.Context, workspace string) string {
	d := &diff{top: workspace}
	commit, err := d.git(ctx, nil, "rev-parse", "--verify", "HEAD")
	if err != nil {
		return ""
	}
	commit = strings.TrimSpace(commit)
	// Bazel and the launchers update lock files, and terraform compares the providers itself.
	edits, _ := d.git(ctx, nil, "diff-index", "--patch", "--full-index", "HEAD", "--", ":/",
		":(top,exclude)*.terraform.lock.hcl", ":(top,exclude)*MODULE.bazel.lock", ":(top,exclude)*"+inventory.FileName)
	if edits == "" {
		return commit
	}
	return fmt.Sprintf("%s-dirty-%.4x", commit, sha256.Sum256([]byte(edits)))
}
