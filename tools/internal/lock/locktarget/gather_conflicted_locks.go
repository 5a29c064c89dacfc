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

// resolveLockFiles merges both sides of each consumer's .terraform.lock.hcl that has a conflict, writes the files, and returns their names.
// A check or a dry run does nothing. A file that the user has edited or staged keeps its conflict, and reading the directory reports it.
//
// Keeping one side would not do for a unit whose source is unknown, because nothing else upgrades its file. The merged file is later
// verified like any committed one.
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
		repo, _, err := git.Find(co.Verify.Lockfile)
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
		co.Verify.Notice("merged both sides of the conflict in " + name)
		names = append(names, name)
	}
	return names, nil
}

// withLockFilesResolved calls gather, resolves the conflicts in .terraform.lock.hcl files, and calls gather again if there were any. Only
// sync uses it. The lock target resolves conflicts while it gathers, so that --root can select their directories.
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
	again.rules.resolved, again.mergedLocks = g.rules.resolved, merged // the second gathering no longer sees these conflicts
	return again, err
}

// conflictedLock is a .terraform.lock.hcl or a locked.tfversions with conflict markers.
type conflictedLock struct {
	co   checkout
	tree git.Runner
	name string
}

// merge returns the three-way merge of a .terraform.lock.hcl, whose present content is text. isMerged is false if the user has edited the
// file, if Git's index no longer has both sides, or if a side is invalid.
func (c conflictedLock) merge(ctx context.Context, text string) (merged []byte, isMerged bool) {
	base, _ := c.read(ctx, ":1") // both sides may have added the file
	ours, hasOurs := c.read(ctx, ":2")
	theirs, hasTheirs := c.read(ctx, ":3")
	if !hasOurs || !hasTheirs || !c.isAsGitLeftIt(ctx, text, base, ours, theirs) {
		return nil, false
	}
	tool := c.co.Verify.Request.Tool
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

// isAsGitLeftIt reports whether text, which has conflict markers, is unedited since Git wrote it. Git's default strategy keeps its result
// in AUTO_MERGE. Otherwise the merge of base, ours and theirs is repeated, and each side is compared separately, since the markers depend
// on the command and on the user's settings.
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

// normalText returns text with Unix line endings, without surrounding white space, and with one final newline.
func normalText(text string) string {
	return strings.TrimSpace(strings.ReplaceAll(text, "\r\n", "\n")) + "\n"
}
