package ci

import (
	"context"
	"strings"

	"rules_tf_mirror/tools/internal/support/xslices"
)

// revertedCommits returns commits of the branch since the recorded one, such that every change that has been reverted since shows in a
// comparison with one of them.
//
// Empty plans leave the record as it is. So if prod was scaled by hand, and a commit has caught up with that, the state follows a commit
// that the record never names. A comparison with the recorded commit alone would miss its revert.
func (j Job) revertedCommits(ctx context.Context, recorded string) (commits []string, err error) {
	different, err := j.changedFiles(ctx, recorded, "HEAD")
	if err != nil {
		return nil, err
	}
	history, err := j.git().Run(ctx, "rev-list", "--first-parent", "--parents", recorded+"..HEAD")
	if err != nil {
		return nil, err
	}
	isCovered := xslices.Set(different)
	for line := range strings.Lines(history) { // the newest first, so a file's first mention is the commit that has restored it
		ids := strings.Fields(line)
		if len(ids) < 2 || ids[1] == recorded {
			break
		}
		files, err := j.changedFiles(ctx, ids[1], ids[0])
		if err != nil {
			return nil, err
		}
		for _, file := range files {
			if !isCovered[file] {
				isCovered[file], commits = true, xslices.AppendNew(commits, ids[1])
			}
		}
	}
	return commits, nil
}
