package history

import (
	"context"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
)

// MovedLocks returns the directories of the consumers that have moved since the last commit, and had the user's lock file there.
func (w Reader) MovedLocks(ctx context.Context) map[string]bool {
	if len(w.Consumers) == 0 {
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

// HasLostMark reports whether plain init has rewritten a consumer's committed generated lock file, which would now override pins. A file
// that agreed with the pins when it was committed without the mark has become the user's.
func (w Reader) HasLostMark(ctx context.Context, c *pin.Consumer, file string, text []byte, lists map[string]pin.Lists) bool {
	contradicted := c.ContradictedPins(lists, w.Tool)
	if len(contradicted) == 0 {
		return false
	}
	commit, wasGenerated := replacedText(ctx, file, text)
	if !wasGenerated || commit == "" {
		return wasGenerated
	}
	w.offline = true
	w.Consumers = append([]*pin.Consumer{c}, c.Roots...)
	then, err := w.At(ctx, commit)
	if err != nil {
		return false
	}
	return slices.ContainsFunc(c.ContradictedPins(then.Lists, w.Tool), func(entry string) bool { return slices.Contains(contradicted, entry) })
}

// replacedText returns the commit that gave a lock file its text, if there is one yet, and whether it was a generated file before.
func replacedText(ctx context.Context, file string, text []byte) (replacedIn string, wasGenerated bool) {
	name := filepath.Base(file)
	head, _ := git.At(filepath.Dir(file), "HEAD")
	if head == nil {
		return "", false
	}
	head.IsOffline = true
	withoutCR := strings.NewReplacer("\r\n", "\n").Replace
	for _, edit := range head.LastEdits(ctx, name, 2) {
		old, _ := edit.Read(ctx, name) // what Git cannot supply is no evidence
		if withoutCR(string(old)) != withoutCR(string(text)) {
			return replacedIn, lockfile.IsGenerated(old)
		}
		replacedIn = edit.Name
	}
	return "", false
}

// deletedLocks returns the .terraform.lock.hcl files of a revision that the workspace no longer has. A report needs them for the versions
// of a directory that was renamed or deleted.
func (w Reader) deletedLocks(revision *git.Revision, tree git.Tree) (names []string) {
	if len(w.Consumers) == 0 || w.offline { // these callers compare no directories
		return nil
	}
	for _, e := range tree {
		inRepository := e.Path()
		if path.Base(inRepository) != lockFile || e.ID() == "" {
			continue
		}
		name, _ := filepath.Rel(revision.Path("."), inRepository) // both are relative to the top of the repository
		if filepath.IsLocal(name) && !fsutil.Exists(filepath.Join(filepath.Dir(w.Lockfile), name)) {
			names = append(names, filepath.ToSlash(name))
		}
	}
	return names
}
