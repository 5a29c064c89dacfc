package pin_test

import (
	"strings"
	"testing"
)

// One side adds or renames a directory that follows a branch. The lock of each row is followed by one without --moved.
func TestMergeOfAddedCallersOfABranch(t *testing.T) {
	moveTo := func(commit, flags string) string { return "--upgrade=" + mainBranch + ":" + commit + " " + flags }
	renameProd := func(r *repository) func() {
		return func() {
			r.rename("prod", "live")
			r.lock("--moved=prod=live")
		}
	}
	stories{
		"our rename does not undo their rollback, which has dropped a pin": func(r *repository) {
			r.lock(moveTo("a", "--root=//prod"))
			r.merge(renameProd(r), r.locks(moveTo("old", "--root=//prod")))
			r.lock("--moved=prod=live")
			r.lock("")
			r.hasCommits("live old; dev old; qa old")
		},
		"their rename does not undo our rollback, even after the commit": func(r *repository) {
			r.lock(moveTo("a", "--root=//prod"))
			r.merge(r.locks(moveTo("old", "--root=//prod")), renameProd(r))
			r.lockAndCommit("--moved=prod=live")
			r.lock("")
			r.hasCommits("live old; dev old; qa old")
		},
		"a renamed directory stays behind while they upgrade the others": func(r *repository) {
			r.lock(moveTo("a", ""))
			r.lock(moveTo("old", "--root=//prod"))
			r.merge(renameProd(r), func() {
				r.lock(moveTo("b", ""))
				r.lock(moveTo("old", "--root=//prod"))
			})
			r.lock("")
			r.hasCommits("live old; dev b; qa b")
		},
		"the rename revives no pin that their upgrade has dropped": func(r *repository) {
			r.lock(moveTo("a", "--root=//prod"))
			r.merge(renameProd(r), r.locks(moveTo("b", "")))
			r.lock("")
			r.hasCommits("live b; dev b; qa b")
		},
		"a directory that we have added keeps its pin": func(r *repository) {
			r.merge(func() {
				r.root("new", mainBranch)
				r.lock(moveTo("a", "--root=//new"))
			}, r.locks(moveTo("b", "")))
			r.lock("")
			r.hasCommits("new a; dev b; qa b; prod b")
		},
	}.run(t, withBranch, func(r *repository) {
		r.push(mainBranch, "a")
		r.push(mainBranch, "b")
	})
}

func TestDivergedBranchSparesDirectoriesWithAPinOnASide(t *testing.T) {
	moveTo := func(commit, flags string) string { return "--upgrade=" + mainBranch + ":" + commit + " " + flags }
	stories{
		"the advice leaves out a directory that neither side has moved": func(r *repository) {
			r.lock(moveTo("a", "--root=//prod"))
			r.merge(r.locks(moveTo("a", "")), func() {
				r.lock(moveTo("b", ""))
				r.lock(moveTo("a", "--root=//prod"))
			})
			r.lock("")
			advice := strings.Join(r.last.warnings["DivergedSources"], " ")
			_, roots, _ := strings.Cut(advice, "' ")
			r.expectSame("the advice selects", strings.Fields(roots), []string{"--root=//dev", "--root=//qa"})
		},
	}.run(t, withBranch, func(r *repository) {
		r.push(mainBranch, "a")
		r.push(mainBranch, "b")
	})
}
