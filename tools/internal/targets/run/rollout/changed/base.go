package changed

import (
	"context"
	"fmt"
	"strings"

	"rules_tf_mirror/tools/internal/support/git"
)

// MergeBase returns the commit at which HEAD has left a revision.
func MergeBase(ctx context.Context, workspace, revision string) (commit string, err error) {
	runner, qualified := git.Runner{Dir: workspace}, git.Qualify(revision)
	if _, err := runner.Line(ctx, "rev-parse", "--show-cdup"); err != nil {
		return "", fmt.Errorf("--changed needs a git repository: %w", err)
	}
	if err = runner.CheckRef(ctx, qualified); err != nil {
		err = fmt.Errorf("%s is not in this clone (%w)", qualified, err)
	} else if commit, err = runner.Line(ctx, "merge-base", "--end-of-options", qualified, "HEAD"); err == nil {
		return commit, nil
	}
	return "", fmt.Errorf("no merge base of %q and HEAD: %w\nFetch its history; actions/checkout needs fetch-depth: 0", revision, err)
}

// checkBranch fails for a revision that does not exist, if the repository has that branch under its other usual name. Without such
// a branch the cause is more likely a shallow clone, which MergeBase explains.
func checkBranch(ctx context.Context, workspace, revision string) error {
	runner := git.Runner{Dir: workspace}
	exists := func(name string) bool {
		name = git.Qualify(name)
		_, err := runner.Run(ctx, "rev-parse", "--verify", "--quiet", "--end-of-options", name+"^{commit}")
		return err == nil && runner.CheckRef(ctx, name) == nil
	}
	remote, branch := "", revision
	if before, after, hasRemote := strings.Cut(revision, "/"); hasRemote {
		remote, branch = before+"/", after
	}
	other := map[string]string{"master": "main", "main": "master"}[branch]
	if other == "" || exists(revision) {
		return nil
	}
	for _, name := range []string{remote + other, "origin/" + branch, "origin/" + other, other} {
		if exists(name) {
			return fmt.Errorf("--changed=%s: there is no such branch here, but there is %s. Fetch %[1]s, or pass --changed=%[2]s",
				revision, name)
		}
	}
	return nil
}
