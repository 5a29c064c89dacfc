package locktarget

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
)

// resolveLockFiles merges each .terraform.lock.hcl of the consumers that has a conflict, and returns their names. One side alone
// would not do for a unit whose source is unknown, because nothing else upgrades its file. The merged file is then verified like any
// committed one. A file that the user has edited or staged keeps its conflict, and reading the directory reports it.
func resolveLockFiles(ctx context.Context, co checkout, consumers []*pin.Consumer) (names []string, _ error) {
	if !co.writes || co.DryRun {
		return nil, nil
	}
	for _, c := range consumers {
		if c.IsValid() {
			continue
		}
		name := lockFileName(c)
		text := fsutil.Load(co.abs(name))
		if git.FindConflict([]byte(text)) == nil {
			continue
		}
		repo, _, err := git.Find(co.Lock.Lockfile)
		if repo == nil {
			return nil, err
		}
		merged, isMerged := conflictedLock{co, repo.WorkTree(co.dir), name}.merge(ctx, text)
		if !isMerged {
			continue
		}
		if _, err := fsutil.Update(co.abs(name), merged); err != nil {
			return nil, err
		}
		co.Lock.Notice("merged both sides of the conflict in " + name)
		names = append(names, name)
	}
	return names, nil
}

// withLockFilesResolved gathers, and does so again if a conflict had to be resolved. That serves sync. The lock target resolves
// conflicts while it gathers, so that --root can select their directories.
func withLockFilesResolved(ctx context.Context, gather func() (gathered, error)) (gathered, error) {
	g, err := gather()
	if err != nil || !g.writes {
		return g, err
	}
	merged, err := resolveLockFiles(ctx, g.checkout, slices.Concat(g.input.Consumers, g.rules.units.Broken))
	if len(merged) == 0 {
		return g, err
	}
	again, err := gather()
	again.rules.resolved, again.mergedLocks = g.rules.resolved, merged // those files are written, so a gathering finds no conflict in them
	return again, err
}

// conflictedLock is a .terraform.lock.hcl with conflict markers.
type conflictedLock struct {
	co   checkout
	tree git.Runner
	name string
}

// merge returns the file with the changes of both sides, given its text. It has none if the user has edited that text, if Git no longer
// has the sides, or if a side is invalid.
func (c conflictedLock) merge(ctx context.Context, text string) (merged []byte, isMerged bool) {
	base, _ := c.read(ctx, ":1") // both sides may have added the file
	ours, hasOurs := c.read(ctx, ":2")
	theirs, hasTheirs := c.read(ctx, ":3")
	if !hasOurs || !hasTheirs || !c.isAsGitLeftIt(ctx, text, base, ours, theirs) {
		return nil, false
	}
	tool := c.co.Lock.Request.Tool
	var locks []*lockfile.DependencyLock
	for _, side := range []string{base, ours, theirs} {
		lock, err := lockfile.ParseDependencyLock(c.name, []byte(side), tool)
		if err != nil {
			return nil, false
		}
		locks = append(locks, lock)
	}
	merged = lockfile.MergeDependencyLocks(locks[0], locks[1], locks[2], tool)
	if strings.Contains(text, "\r\n") {
		merged = bytes.ReplaceAll(merged, []byte("\n"), []byte("\r\n"))
	}
	return merged, true
}

// read returns the file at a revision, or at a stage of Git's index.
func (c conflictedLock) read(ctx context.Context, revision string) (text string, exists bool) {
	text, err := c.tree.Run(ctx, "cat-file", "blob", revision+":./"+c.name)
	if err != nil {
		return "", false
	}
	return normalText(text), true
}

// isAsGitLeftIt reports whether nobody has edited a conflict. Git's default strategy keeps its result in AUTO_MERGE. For the other ways to
// a conflict, the merge is repeated, and compared side by side, since the markers depend on the command and on the user's settings.
func (c conflictedLock) isAsGitLeftIt(ctx context.Context, text, base, ours, theirs string) bool {
	if written, exists := c.read(ctx, "AUTO_MERGE"); exists && written == normalText(text) {
		return true
	}
	scratch, err := os.MkdirTemp("", "tfmirror-")
	if err != nil {
		return false
	}
	defer os.RemoveAll(scratch)
	path := func(name string) string { return filepath.Join(scratch, name) }
	for name, side := range map[string]string{"base": base, "ours": ours, "theirs": theirs} {
		if os.WriteFile(path(name), []byte(side), 0o600) != nil {
			return false
		}
	}
	conflict := git.FindConflict([]byte(text))
	for flag, found := range map[string][]byte{"--ours": conflict.Ours, "--theirs": conflict.Theirs} {
		repeated, err := c.tree.Run(ctx, "merge-file", "--stdout", flag, path("ours"), path("base"), path("theirs"))
		if err != nil || normalText(repeated) != normalText(string(found)) {
			return false
		}
	}
	return true
}

// normalText gives a text Unix line endings, and one at its end.
func normalText(text string) string {
	return strings.TrimSpace(strings.ReplaceAll(text, "\r\n", "\n")) + "\n"
}
