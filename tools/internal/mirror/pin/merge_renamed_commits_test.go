package pin_test

import "testing"

// One side renames prod and gives it a commit, while the other upgrades all directories. The user resolves the conflict in providers.json
// with the side that has the former name.
func TestMergeOfARenamedDirectoryThatBothSidesHaveUpgraded(t *testing.T) {
	merge := func(r *repository, renamed, shared string) {
		r.merge(r.locks("--upgrade="+mainBranch+":"+shared), func() {
			r.rename("prod", "live")
			r.lock("--upgrade=" + mainBranch + ":" + renamed + " --root=//live")
		})
		r.mirror = r.merging.ours.mirror
	}
	stories{
		"the renamed one is newer": func(r *repository) {
			merge(r, "b", "a")
			r.lock("")
			r.hasCommits("live b; dev a; qa a")
		},
		"the renamed one is newer, and the merge is committed": func(r *repository) {
			merge(r, "b", "a")
			r.commit()
			r.lock("")
			r.hasCommits("live b; dev a; qa a")
		},
		"the commit of all is newer": func(r *repository) {
			merge(r, "a", "b")
			r.lock("")
			r.hasCommits("live b; dev b; qa b")
		},
		"prod has been promoted past the renamed one": func(r *repository) {
			r.lock("--upgrade=" + mainBranch)
			r.lock("--upgrade=" + mainBranch + ":old --root=//prod")
			r.merge(r.locks("--upgrade --root=//prod --like=//dev"), func() {
				r.rename("prod", "live")
				r.lock("")
				r.lock("--upgrade=" + mainBranch + ":a --root=//live")
			})
			r.lock("")
			r.hasCommits("live b; dev b; qa b")
		},
	}.run(t, withBranch, func(r *repository) {
		r.push(mainBranch, "a")
		r.push(mainBranch, "b")
	})
}

// The other side has not changed prod, so its commit does not compete with the rollback.
func TestMergeOfARenamedDirectoryThatOneSideHasRolledBack(t *testing.T) {
	merge := func(r *repository) {
		r.lock("--upgrade=" + mainBranch + ":a")
		r.merge(r.locks("--upgrade="+mainBranch+":b --root=//dev"), func() {
			r.rename("prod", "live")
			r.lock("--upgrade=" + mainBranch + ":old --root=//live")
		})
		r.mirror = r.merging.ours.mirror // the user has resolved the conflict with the file that lacks the line of live
	}
	stories{
		"the rollback stays": func(r *repository) {
			merge(r)
			r.lock("")
			r.hasCommits("live old; dev b; qa a")
		},
	}.run(t, withBranch, func(r *repository) {
		r.push(mainBranch, "a")
		r.push(mainBranch, "b")
	})
}
