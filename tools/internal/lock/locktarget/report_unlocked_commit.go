package locktarget

import (
	"context"
	"encoding/json"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/support/git"
)

// unlockedInCommit returns "SOURCE VERSION" for each requirement that HEAD declares, but whose facts only the working tree's
// MODULE.bazel.lock has. Without --lockfile_mode=off, the extension records a forgotten requirement before the check starts, which would
// then find nothing to do. needed has the facts that the run keeps.
//
// This catches a mistake, not an attacker. A check still passes after a run of the lock target and `git reset --hard` on one machine.
func unlockedInCommit(ctx context.Context, g gathered, needed fact.Facts) (entries []string) {
	server := lockfile.FindServer(g.Executable, g.Verify.Lockfile)
	if server == nil || !g.hasFacts {
		return nil
	}
	if !g.writes && server.HasLocked(headOf(ctx, g)) { // a bot has locked, and checks before it commits
		return nil
	}
	committed, err := g.headFacts()
	if err != nil {
		return nil
	}
	for key, value := range g.facts {
		about := fact.ParseKey(key)
		switch {
		// A build does not need these facts.
		case needed[key] == nil, about.Topic == fact.SignerTopic, about.Topic == fact.HashTopic, fact.IsStackKey(key):
		case committed[key] == nil, g.record.inUse[key] != "" && committed.Decision(key) != g.record.inUse[key]:
			var selection fact.Selection
			if about.Topic == fact.SelectionTopic && json.Unmarshal(value, &selection) == nil {
				about.Version = selection.Version
			}
			entries = append(entries, strings.TrimSpace(module.Shown(about.Source)+" "+about.Version))
		case about.Topic == fact.SelectionTopic && !fact.Same(committed[key], value):
			return nil // an upgrade: by --upgrade, or by the extension after the lockfile was deleted locally
		}
	}
	if len(entries) == 0 || !onlyLockfileIsEdited(ctx, g) {
		return nil
	}
	return distinct(entries)
}

// headOf returns the id of the current commit, or "" if there is none.
func headOf(ctx context.Context, g gathered) string {
	if head, _ := git.At(g.dir, "HEAD"); head != nil && head.Resolve(ctx) == nil {
		return head.Name
	}
	return ""
}

// onlyLockfileIsEdited reports whether MODULE.bazel.lock is untracked or has unstaged changes, while MODULE.bazel and the other files that
// declare requirements are as in HEAD. It sees no edit in a Git submodule or outside the repository, so a requirement from there fails the
// check until the lock target has run.
func onlyLockfileIsEdited(ctx context.Context, g gathered) bool {
	lockfileName := filepath.Base(g.Verify.Lockfile)
	repo, inRepository, _ := git.Find(g.abs(lockfileName))
	if repo == nil {
		return false
	}
	tree := repo.WorkTree(g.dir)
	tree.Flags = append(tree.Flags, "--no-optional-locks", "-c", "core.fileMode=false") // a container's job may have run chmod -R
	status := func(args []string) string {
		out, _ := tree.Run(ctx, append([]string{"status", "-z", "--no-renames"}, args...)...)
		return strings.TrimSuffix(out, "\x00")
	}
	// The workspace's own files are untracked after a first installation. Elsewhere, an untracked MODULE.bazel belongs to a cache.
	own := []string{"--untracked-files=all", "--", lockfileName, "MODULE.bazel"}
	anywhere := []string{"--untracked-files=no", "--", ":/*MODULE.bazel"}
	for _, name := range g.Verify.Request.EntryFiles {
		own = append(own, name)
		anywhere = append(anywhere, ":(top,glob)**/"+name)
	}
	edited := status(own)
	return (edited == " M "+inRepository || edited == "?? "+inRepository) && status(anywhere) == ""
}
