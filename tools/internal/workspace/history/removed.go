package history

import (
	"context"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/git"
)

// BeforeRemoval returns, by label, the last revision in which each target had a rule with versions. The targets must have none now. It
// passes over what Git cannot supply.
func (w Workspace) BeforeRemoval(ctx context.Context) map[string]*pin.State {
	w.offline = true
	found := map[string]*pin.State{}
	for _, commit := range w.commitsNamingTargets(ctx) {
		state, err := w.At(ctx, commit+"^")
		if err != nil {
			break
		}
		for _, t := range w.Targets {
			if found[t.Label] == nil && state.Lists[t.Label].HasVersions() {
				found[t.Label] = state
			}
		}
		if len(found) == len(w.Targets) {
			break
		}
	}
	return found
}

// commitsNamingTargets returns the latest commits that may have removed the rule of a target, the newest first.
func (w Workspace) commitsNamingTargets(ctx context.Context) []string {
	if len(w.Targets) == 0 {
		return nil
	}
	repo, lockfileName, _ := git.Find(w.Lockfile)
	if repo == nil {
		return nil
	}
	var names, paths []string
	for _, t := range w.Targets[:min(len(w.Targets), maxPaths/len(buildFiles))] {
		names = append(names, regexp.QuoteMeta(strings.TrimPrefix(t.Label, pin.PackageOf(t.Label))))
		for _, file := range buildFiles {
			paths = append(paths, ":(literal)"+path.Join(path.Dir(lockfileName), pin.DirectoryOf(t.Label), file))
		}
	}
	args := []string{
		"log", "--max-count=" + strconv.Itoa(maxRevisions), "--format=%H", "--no-show-signature", "--no-renames", "--no-textconv",
		"--diff-filter=DM", `-Gname *= *"(` + strings.Join(names, "|") + `)"`, "HEAD", "--",
	}
	commits, _ := repo.Offline().Run(ctx, slices.Concat(args, paths)...)
	return strings.Fields(commits)
}
