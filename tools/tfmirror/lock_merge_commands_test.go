package main

import (
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
)

// Each of these commands stops with other files in Git's directory than a merge does.
func TestOtherCommandsReportTheirSidesLikeAMerge(t *testing.T) {
	testtools.Long(t)
	t.Parallel()
	for command, want := range map[string]string{
		"rebase main": "older newer newer", "cherry-pick main": "newer older newer", "merge --squash main": "newer older newer",
	} {
		t.Run(command, func(t *testing.T) {
			w := newBranchTeam(t, "dev", "qa")
			w.diverge(func() { w.upgradeTo("older", "dev") }, func() { w.upgradeTo("newer", "dev") })
			w.advance("untried")
			w.conflict(strings.Fields(command)...)
			w.take("--theirs", bazelLock)
			report := w.lockMerge()
			var got []string
			for _, d := range report.Merge {
				got = append(got, strings.Join([]string{d.Root, w.names[d.Ours], w.names[d.Theirs], w.names[d.Locked]}, " "))
			}
			w.expectSame("commits that differ", []string{"dev " + want}, got)
			w.expectSame("changes of prod", 0, len(report.changesOf("prod")))
			w.expectSecondLockIdle()
			w.expectSame("commits", "newer old old", w.inRuns("dev", "qa", "prod"))
		})
	}
}
