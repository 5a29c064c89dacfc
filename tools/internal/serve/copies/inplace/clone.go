package inplace

import (
	"context"
	"path/filepath"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Clone says of each file of the commit that was downloaded into a copy whether it is still unchanged. That tells the files of a commit
// that is not locked from the files that a hook or a module has written.
type Clone map[string]bool

// ReadClone returns nil if a directory is no Git clone. Call it only for the copy of a Git source: the .git of an archive could
// configure commands.
func ReadClone(ctx context.Context, dir string) Clone { return ReadCopyOfClone(ctx, dir, dir) }

// ReadCopyOfClone is ReadClone for a directory into which the files of a clone were copied, without its .git.
func ReadCopyOfClone(ctx context.Context, clone, dir string) Clone {
	gitDir, err := filepath.Abs(filepath.Join(clone, ".git"))
	if err != nil || !fsutil.Exists(gitDir) {
		return nil
	}
	runner := git.Runner{Dir: dir, Flags: []string{"--git-dir=" + gitDir, "-c", "core.fsmonitor="}}
	committed, err := runner.Run(ctx, "ls-tree", "-r", "-z", "--name-only", "HEAD")
	if err != nil {
		return nil
	}
	changed, err := runner.Run(ctx, "diff", "-z", "--name-only", "--no-renames", "HEAD", "--")
	if err != nil {
		return nil
	}
	files := Clone(xslices.Set(git.SplitNul(committed)))
	for _, name := range git.SplitNul(changed) {
		files[name] = false
	}
	return files
}
