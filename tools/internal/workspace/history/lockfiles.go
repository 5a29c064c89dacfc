package history

import (
	"context"
	"strings"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/support/git"
)

// MovedLocks returns the directories of the targets that have moved since the last commit, and had the user's lock file there.
func (w Workspace) MovedLocks(ctx context.Context) map[string]bool {
	if len(w.Targets) == 0 {
		return nil
	}
	w.offline = true
	head, err := w.At(ctx, "HEAD")
	if err != nil { // there may be no commit
		return nil
	}
	dirs := map[string]bool{}
	for _, dir := range head.Moves {
		dirs[dir] = len(head.Locks[dir]) > 0
	}
	return dirs
}

// ReplacesGenerated reports whether a lock file was a generated one in the last commit where it had another text.
func ReplacesGenerated(ctx context.Context, file string, text []byte) bool {
	repo, name, _ := git.Find(file)
	if repo == nil {
		return false
	}
	repo = repo.Offline()
	// What Git cannot supply is no evidence.
	commits, _ := repo.Run(ctx, "log", "-2", "--format=%H", "--no-show-signature", "--no-renames", "HEAD", "--", ":(literal)"+name)
	withoutCR := strings.NewReplacer("\r\n", "\n").Replace
	for commit := range strings.FieldsSeq(commits) {
		if old, _ := repo.Run(ctx, "cat-file", "blob", commit+":"+name); withoutCR(old) != withoutCR(string(text)) {
			return lockfile.IsGenerated([]byte(old))
		}
	}
	return false
}
