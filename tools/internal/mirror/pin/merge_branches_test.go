package pin_test

import "testing"

// One side adds or renames a directory that follows a branch.
func TestMergeOfAddedCallersOfABranch(t *testing.T) {
	moveTo := func(commit, flags string) string { return "--upgrade=" + mainBranch + ":" + commit + " " + flags }
	renameProd := func(r *repository) func() {
		return func() {
			r.rename("prod", "live")
			r.lock("")
		}
	}
	stories{
		"our rename does not undo their rollback": func(r *repository) {
			r.lock(moveTo("a", "--root=//prod"))
			r.merge(renameProd(r), r.locks(moveTo("old", "--root=//prod")))
			r.lock("")
			r.hasCommits("live old; dev old; qa old")
		},
		"their rename does not undo our rollback, even after the commit": func(r *repository) {
			r.lock(moveTo("a", "--root=//prod"))
			r.merge(r.locks(moveTo("old", "--root=//prod")), renameProd(r))
			r.lockAndCommit("")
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
		"the rename revives no commit that their upgrade has replaced": func(r *repository) {
			r.lock(moveTo("a", "--root=//prod"))
			r.merge(renameProd(r), r.locks(moveTo("b", "")))
			r.lock("")
			r.hasCommits("live b; dev b; qa b")
		},
		"a directory that we have added keeps its commit": func(r *repository) {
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

// behind and ahead have their own commits, which are older and newer than those of both sides.
func TestMergeOfACommitOfSeveralDirectories(t *testing.T) {
	moveTo := func(commit, flags string) string { return "--upgrade=" + mainBranch + ":" + commit + " " + flags }
	share := func(r *repository, commit string) func() {
		return func() {
			r.lock(moveTo(commit, ""))
			r.lock(moveTo("first", "--root=//behind"))
			r.lock(moveTo("c", "--root=//ahead"))
		}
	}
	has := func(r *repository, want string) {
		r.Helper()
		r.hasCommits(want + "; behind first; ahead c")
		r.warnedBy()
	}
	stories{
		"their newer commit wins": func(r *repository) {
			r.merge(share(r, "a"), share(r, "b"))
			r.lock("")
			has(r, "dev b; qa b; prod b")
		},
		"a merge that is committed without a lock is repaired": func(r *repository) {
			r.merge(share(r, "a"), share(r, "b"))
			r.commit()
			r.lock("")
			has(r, "dev b; qa b; prod b")
		},
		"a rollback after the merge commit stays": func(r *repository) {
			r.merge(share(r, "a"), share(r, "b"))
			r.lockAndCommit("")
			share(r, "a")()
			has(r, "dev a; qa a; prod a")
		},
		"a directory that both sides have given the older commit keeps it": func(r *repository) {
			r.merge(share(r, "a"), func() {
				share(r, "b")()
				r.lock(moveTo("a", "--root=//prod"))
			})
			r.lock("")
			has(r, "dev b; qa b; prod a")
		},
		"the rollback of one side wins if the other has not changed the commit": func(r *repository) {
			share(r, "b")()
			r.merge(func() {}, share(r, "a"))
			r.lock("")
			has(r, "dev a; qa a; prod a")
		},
		"our newer commit stays": func(r *repository) {
			r.merge(share(r, "b"), share(r, "a"))
			r.lock("")
			has(r, "dev b; qa b; prod b")
		},
	}.run(t, func(r *repository) {
		r.push(mainBranch, "first")
		withBranch(r)
		for _, commit := range []string{"a", "b", "c", "untried"} {
			r.push(mainBranch, commit)
		}
		r.root("behind", mainBranch)
		r.root("ahead", mainBranch)
		r.lock(moveTo("first", "--root=//behind"))
		r.lockAndCommit(moveTo("c", "--root=//ahead"))
	})
}
