package pin_test

import (
	"testing"

	"rules_tf_mirror/tools/internal/mirror/pin"
)

// In these rows, directories call a Git module. A commit has the name that push has given it.

const upgradeMain = "--upgrade=" + mainBranch

func TestCommitsOfABranch(t *testing.T) {
	stories{
		"a plain lock does not follow the branch": func(r *repository) {
			r.lock("")
			r.hasCommits("dev tried; qa old; prod old")
			r.mirrors(mainBranch + " old; " + mainBranch + " tried")
			r.reports()
		},
		"an upgrade of dev gives only dev the tip": func(r *repository) {
			r.lock(upgradeMain + " --root=//dev")
			r.hasCommits("dev untried; qa old; prod old")
			r.reports("dev: moved " + mainBranch + " tried untried")
			r.checkReports("dev: moved " + mainBranch + " tried untried")
		},
		"an upgrade with --root leaves a branch that it does not name": func(r *repository) {
			r.lock("--upgrade --root=//prod")
			r.hasCommits("dev tried; qa old; prod old")
		},
		"an upgrade of all directories leaves one package": func(r *repository) {
			r.lock("--upgrade")
			r.hasCommits("dev untried; qa untried; prod untried")
			r.mirrors(mainBranch + " untried")
		},
		"a promotion gives prod the commit of dev, and not the tip": func(r *repository) {
			r.lock("--upgrade --root=//prod --like=//dev")
			r.hasCommits("dev tried; qa old; prod tried")
		},
		"once all directories agree again, the former commit leaves": func(r *repository) {
			r.lock("--upgrade --root=//... --like=//dev")
			r.hasCommits("dev tried; qa tried; prod tried")
			r.mirrors(mainBranch + " tried")
		},
		"a promotion from several directories takes their oldest commit": func(r *repository) {
			r.lock(upgradeMain + " --root=//qa")
			r.lock("--upgrade --root=//prod --like=//dev --like=//qa")
			r.hasCommits("dev tried; qa untried; prod tried")
		},
		"a promotion does not rewind prod": func(r *repository) {
			r.lock(upgradeMain + " --root=//prod")
			r.lock("--upgrade --root=//prod --like=//dev")
			r.hasCommits("dev tried; qa old; prod untried")
			r.notTaken("prod: " + mainBranch + " tried")
		},
		"a promotion does not pass on a commit that the branch has lost": func(r *repository) {
			r.pointAt(mainBranch, "old")
			r.push(mainBranch, "rewritten")
			r.lock("--upgrade --root=//prod --like=//dev")
			r.hasCommits("prod old; qa old")
			r.notTaken("prod: " + mainBranch + " tried")
		},
		"a rollback names a commit": func(r *repository) {
			r.lock("--upgrade")
			r.lock(upgradeMain + ":tried --root=//prod")
			r.hasCommits("dev untried; qa untried; prod tried")
		},
		"a rollback refuses a commit of another branch": func(r *repository) {
			r.push("shared.git?ref=work", "foreign")
			r.refuses(upgradeMain+":foreign --root=//prod", errCheckUpgrade)
		},
		"an upgrade refuses a directory that does not call the branch": func(r *repository) {
			r.root("other", "")
			r.refuses(upgradeMain+" --root=//other", errCheckUpgrade)
		},
		"a new directory gets the tip": func(r *repository) {
			r.root("new", mainBranch)
			r.lock("")
			r.hasCommits("new untried; dev tried; prod old")
		},
		"deleting the last callers of the oldest commit does not move dev": func(r *repository) {
			r.remove("qa")
			r.remove("prod")
			r.lock("")
			r.hasCommits("dev tried")
			r.mirrors(mainBranch + " tried")
		},
		"the callers of a library have their own commits, and the library has one of them": func(r *repository) {
			r.library("library", mainBranch)
			r.root("prod", "../library")
			r.lock("")
			r.root("dev", "../library")
			r.lock("")
			r.hasCommits("dev tried; prod old; library old")
			r.lock("--upgrade --root=//prod --like=//dev")
			r.hasCommits("dev tried; prod tried; library tried; qa old")
		},
		"a directory that cannot use the tip keeps its commit": func(r *repository) {
			r.publish("acme/widget 1.0.0", "acme/widget 2.0.0")
			r.root("qa", mainBranch+"; acme/widget 1.0.0")
			r.lock("")
			r.push(mainBranch, "tip requires acme/widget 2.0.0")
			r.lock(upgradeMain + " --root=//dev --root=//qa")
			r.has("dev", mainBranch+" tip; acme/widget 2.0.0")
			r.has("qa", mainBranch+" old; acme/widget 1.0.0")
			r.notTaken("qa: " + mainBranch + " tip")
		},
		"without --root, one directory that cannot use the tip holds back all": func(r *repository) {
			r.publish("acme/widget 1.0.0", "acme/widget 2.0.0")
			r.root("qa", mainBranch+"; acme/widget 1.0.0")
			r.lock("")
			r.push(mainBranch, "tip requires acme/widget 2.0.0")
			r.lock("--upgrade")
			r.hasCommits("dev tried; prod old")
			r.notTaken("qa: " + mainBranch + " tip")
		},
		"a directory outside a sparse checkout keeps its commit": func(r *repository) {
			r.leaveOut("dev")
			r.lock(upgradeMain + " --root=//qa")
			r.leaveOut()
			r.lock("")
			r.hasCommits("dev tried; qa untried; prod old")
		},
		"a run that is killed while it replaces the commit of the plain name moves no other directory": func(r *repository) {
			r.remove("qa")
			r.lock("")
			r.killLock(upgradeMain + " --root=//prod")
			r.lock("")
			r.hasCommits("dev tried; prod untried")
		},
	}.run(t, withDevAheadOnABranch)
}

// These rows assume a ref that looks like a branch. A ref such as v2 is taken for a tag until its server has answered. If that server is
// down, a call that switches to such a branch therefore keeps the locked commit instead of failing the run; see chooser.ask.
// A root whose remote_modules has a `# keep` comment keeps its commit too, whichever call joins the branch.
func TestEditsOfARef(t *testing.T) {
	const workBranch, release = "shared.git?ref=work", "shared.git?ref=v2.0.0"
	withOtherRefs := func(r *repository) {
		r.push(mainBranch, "merged")
		r.pointAt(workBranch, "merged")
		r.tag(release, "merged")
	}
	stories{
		"dev leaves another branch for main, and gets the tip": func(r *repository) {
			r.root("dev", workBranch)
			r.lockAndCommit("")
			r.root("dev", mainBranch)
			r.lock("")
			r.hasCommits("dev merged; prod old")
		},
		"dev leaves a tag for main, and gets the tip although it renames the block": func(r *repository) {
			r.root("dev", "released="+release)
			r.lockAndCommit("")
			r.root("dev", mainBranch)
			r.lock("")
			r.hasCommits("dev merged; prod old")
		},
		"a unit leaves another branch for main, and gets the tip": func(r *repository) {
			r.unit("dev", workBranch)
			r.lockAndCommit("")
			r.unit("dev", mainBranch)
			r.lock("")
			r.hasCommits("dev merged; prod old")
		},
		"dev replaces its call of another branch with a library that calls main, and gets the tip": func(r *repository) {
			r.library("library", mainBranch)
			r.root("prod", "../library")
			r.root("dev", workBranch)
			r.lockAndCommit("")
			r.root("dev", "../library")
			r.lock("")
			r.hasCommits("dev merged; library old; prod old")
		},
		"a block that leaves a tag for a library that calls main gets the tip": func(r *repository) {
			r.library("library", mainBranch)
			r.root("prod", "../library")
			r.root("dev", "library="+release)
			r.lock("")
			r.root("dev", "../library")
			r.lock("")
			r.hasCommits("dev merged; library old; prod old")
		},
		"deleting a call of a tag beside a library that calls main moves nothing": func(r *repository) {
			r.library("library", mainBranch)
			r.root("prod", "../library; legacy="+release)
			r.lockAndCommit("")
			r.root("prod", "../library")
			r.lock("")
			r.hasCommits("prod old; dev old")
		},
		"a new call of main beside a call of a tag moves nothing": func(r *repository) {
			r.library("library", mainBranch)
			r.root("prod", "../library; legacy="+release)
			r.lockAndCommit("")
			r.root("prod", "../library; legacy="+release+"; new="+mainBranch)
			r.lock("")
			r.has("prod", release+" merged; "+mainBranch+" old")
		},
		"one of two calls leaves a tag for the branch of a third, and all get the tip": func(r *repository) {
			r.root("dev", "a="+release+"; b="+mainBranch+"; c="+release)
			r.lockAndCommit("")
			r.root("dev", "a="+mainBranch+"; b="+mainBranch+"; c="+release)
			r.lock("")
			r.has("dev", release+" merged; "+mainBranch+" merged")
			r.hasCommits("prod old")
		},
		"a call leaves a tag for the branch of a deleted call, and gets the tip": func(r *repository) {
			r.root("dev", "a="+release+"; b="+mainBranch)
			r.lockAndCommit("")
			r.root("dev", "a="+mainBranch)
			r.lock("")
			r.hasCommits("dev merged; prod old")
		},
		"swapping the names of two blocks moves nothing": func(r *repository) {
			r.root("prod", "a="+mainBranch+"; b="+release)
			r.lockAndCommit("")
			r.root("prod", "b="+mainBranch+"; a="+release)
			r.lock("")
			r.has("prod", release+" merged; "+mainBranch+" old")
		},
		"a promotion edits no ref, and lists the one that differs": func(r *repository) {
			r.tag("shared.git?ref=v1.0.0", "old")
			r.root("dev", release)
			r.root("prod", "shared.git?ref=v1.0.0")
			r.lock("")
			r.lock("--upgrade --root=//prod --like=//dev")
			r.has("prod", "shared.git?ref=v1.0.0 old")
			r.notTaken("prod: shared.git?ref=v1.0.0")
		},
		"--root cannot select some callers of a tag": func(r *repository) {
			r.tag("shared.git?ref=v1", "old")
			r.root("dev", "shared.git?ref=v1")
			r.lock("")
			r.refuses("--upgrade=shared.git?ref=v1 --root=//dev", pin.ErrSharedContent)
			r.refuses("--upgrade=shared.git?ref=v1:merged --root=//dev", pin.ErrNoBranch)
		},
	}.run(t, withBranch, withOtherRefs)
}
