package inplace

import (
	"context"
	"path/filepath"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Clone has the files of the commit that Git has downloaded into a copy, each with true if it is still unchanged. That tells the files of a
// commit that is not locked from the files that a hook or a module has written.
type Clone map[string]bool

// ReadClone asks Git which files of HEAD are unchanged in dir. It returns nil if dir is no Git clone, or Git fails. Call it only for the
// copy of a Git source, because the .git of an archive could configure commands.
func ReadClone(ctx context.Context, dir string) Clone { return ReadCopyOfClone(ctx, dir, dir) }

// ReadCopyOfClone maps each file of the HEAD of clone to whether it is unchanged in dir, into which it was copied without .git. Git uses
// the clone's own index for that. It returns nil if clone is no Git clone, or Git fails.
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
