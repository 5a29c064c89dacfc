package ci

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/targets/run/rollout/ci/record"
)

// Reasons to refuse plans.
var (
	ErrOtherPipeline = errors.New("the plans are for another pipeline")
	ErrOtherCommit   = errors.New("the plans are for another commit")
	ErrSuperseded    = errors.New("the branch has moved since these plans were made")
)

const approveLatest = "Review and approve the plans of the latest commit. If that commit has no run, start one; see " +
	"docs/integrations/deploying.md#when-the-branch-moves-before-the-approval"

// checkPipeline keeps the approval of one environment from applying the plans of another.
func (j Job) checkPipeline(t ticket) error {
	isOtherEnvironment := t.Environment != "" && t.Environment != j.Environment // earlier tickets have none
	if t.Name == j.Name && !isOtherEnvironment {
		return nil
	}
	return fmt.Errorf("%w: they were made with --name=%s --environment=%s\nThis job has --name=%s --environment=%s\n"+
		"Pass the same flags to both steps, and give each pipeline its own artifact",
		ErrOtherPipeline, t.Name, t.Environment, j.Name, j.Environment)
}

// checkCommit compares the planned commit with the checkout and with the branch. The record does not show a revert of plans that were
// never applied, and their job can still be started.
func (j Job) checkCommit(ctx context.Context, remote record.Remote, t ticket) error {
	planned := t.Started.Commit
	head, err := j.head(ctx)
	if err != nil {
		return err
	}
	if head != planned {
		return fmt.Errorf("%w, %s, and this checkout is at %s. %s", ErrOtherCommit, planned, head, approveLatest)
	}
	branch := j.Service.Branch()
	if branch == "" {
		if branch, err = j.git().Line(ctx, "branch", "--show-current"); branch == "" {
			return err
		}
	}
	switch tip, err := remote.Tip(ctx, branch); {
	case err != nil:
		return fmt.Errorf("cannot read the branch %s: %w", branch, err)
	case tip == "":
		return fmt.Errorf("%w: the repository has no branch %s", ErrSuperseded, branch)
	case tip != planned && !j.onlyAddsProse(ctx, t.Base, planned, tip):
		return fmt.Errorf("%w: they are for %s, and %s is at %s. %s", ErrSuperseded, planned, branch, tip, approveLatest)
	}
	return nil
}

// onlyAddsProse reports whether the commits after the planned one change only Markdown files that the planned change has left alone.
// If a root reads such a file, they still take back nothing that was planned, and the next plan has the difference. To ask Bazel which
// roots they affect would run unapproved code with this job's credentials.
func (j Job) onlyAddsProse(ctx context.Context, base, planned, tip string) bool {
	if _, err := j.git().Run(ctx, "merge-base", "--is-ancestor", planned, tip); err != nil || base == "" {
		return false
	}
	before, errBefore := j.changedFiles(ctx, base, planned)
	after, errAfter := j.changedFiles(ctx, planned, tip)
	matters := func(file string) bool { return path.Ext(file) != ".md" || slices.Contains(before, file) }
	return errBefore == nil && errAfter == nil && !slices.ContainsFunc(after, matters)
}

func (j Job) changedFiles(ctx context.Context, from, to string) ([]string, error) {
	out, err := j.git().Run(ctx, "diff-tree", "-r", "-z", "--name-only", "--ignore-submodules=none", from, to)
	return strings.FieldsFunc(out, func(r rune) bool { return r == 0 }), err
}
