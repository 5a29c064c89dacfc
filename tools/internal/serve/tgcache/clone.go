package tgcache

import (
	"context"
	"strings"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
)

// clone says of each file of the commit that Terragrunt has checked out in a copy whether it is still unchanged. That tells the files
// of a commit that is not locked from those that a hook or a module has written.
type clone map[string]bool

// readClone returns nil if the copy is no clone. The .git of an archive is never read, since its configuration could run commands.
func (c unitCopy) readClone(ctx context.Context) clone {
	if !strings.HasPrefix(c.source.pkg.Source, "git::") || !fsutil.Exists(c.path(".git")) {
		return nil
	}
	runner := git.Runner{Dir: c.top, Flags: []string{"--git-dir=.git", "-c", "core.fsmonitor="}}
	committed, err := runner.Run(ctx, "ls-tree", "-r", "-z", "--name-only", "HEAD")
	if err != nil {
		return nil
	}
	changed, err := runner.Run(ctx, "diff", "-z", "--name-only", "--no-renames", "HEAD", "--")
	if err != nil {
		return nil
	}
	files := clone{}
	for name := range strings.SplitSeq(committed, "\x00") {
		files[name] = true
	}
	for name := range strings.SplitSeq(changed, "\x00") {
		files[name] = false
	}
	return files
}

// isAsCloned reports whether a file is unchanged, or absent as in the commit.
func (c unitCopy) isAsCloned(name string) bool {
	if isUnchanged, isCommitted := c.clone[name]; isCommitted {
		return isUnchanged
	}
	return c.clone != nil && !fsutil.Exists(c.path(name))
}
