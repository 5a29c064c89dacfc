package pin_test

import "testing"

func TestMergeOfADirectoryThatReturnsToABranch(t *testing.T) {
	const workBranch = "shared.git?ref=work"
	returns := func(r *repository) func() {
		return func() {
			r.root("qa", mainBranch)
			r.lock("--upgrade=" + mainBranch + ":a --root=//qa")
		}
	}
	upgradesAll := "--upgrade=" + mainBranch + ":b"
	stories{
		"their upgrade of all callers does not move it": func(r *repository) {
			r.merge(returns(r), r.locks(upgradesAll))
			r.lock("")
			r.hasCommits("qa a; dev b; prod b")
		},
		"our upgrade of all callers does not move it": func(r *repository) {
			r.merge(r.locks(upgradesAll), returns(r))
			r.lock("")
			r.hasCommits("qa a; dev b; prod b")
		},
		"directories that are behind and ahead stay": func(r *repository) {
			r.copy("prod", "behind")
			r.lock("--upgrade=" + mainBranch + ":c --root=//dev")
			r.merge(returns(r), r.locks(upgradesAll+" --root=//prod"))
			r.lock("")
			r.hasCommits("qa a; behind old; dev c; prod b")
		},
	}.run(t, withBranch, func(r *repository) {
		for _, commit := range []string{"a", "b", "c"} {
			r.push(mainBranch, commit)
		}
		r.pointAt(workBranch, "a")
		r.root("qa", workBranch)
		r.lock("")
	})
}
