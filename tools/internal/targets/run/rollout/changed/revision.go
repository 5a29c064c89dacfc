package changed

import (
	"context"
	"crypto/sha256"
	"fmt"

	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
)

// Revision identifies the tracked files of a checkout: its commit, followed by a digest of uncommitted edits if it has
// any. It is empty outside a git repository.
func Revision(ctx context.Context, workspace string) string {
	runner := git.Runner{Dir: workspace}
	commit, err := runner.Line(ctx, "rev-parse", "--verify", "HEAD")
	if err != nil {
		return ""
	}
	// Bazel and the launchers update lock files, and terraform compares the providers itself.
	edits, _ := runner.Run(ctx, "diff-index", "--patch", "--full-index", "HEAD", "--", ":/",
		":(top,exclude)*.terraform.lock.hcl", ":(top,exclude)*MODULE.bazel.lock", ":(top,exclude)*"+inventory.FileName)
	if edits == "" {
		return commit
	}
	return fmt.Sprintf("%s-dirty-%.4x", commit, sha256.Sum256([]byte(edits)))
}
