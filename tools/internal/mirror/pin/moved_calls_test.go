package pin_test

import "testing"

// In these rows, a module block leaves one directory, and appears in another before the next lock.

func TestMovedBlocks(t *testing.T) {
	const oldest, ofDev = "acme/net/aws 1.0.0", "acme/net/aws 1.2.0"
	locks := func(r *repository, dir, want string) {
		r.Helper()
		r.lock("")
		r.has(dir, want)
		r.hasUnmovedBystanders()
	}
	stories{
		"a block keeps its version in a new directory": func(r *repository) {
			r.root("dev", widget)
			r.root("network", net)
			locks(r, "network", ofDev)
			r.has("prod", both("1.1.0"))
			r.reports("network: added "+ofDev, "dev: removed "+ofDev)
		},
		"a block keeps its version although its constraint is edited": func(r *repository) {
			r.root("dev", widget)
			r.root("network", "acme/net/aws >= 1.0")
			locks(r, "network", ofDev)
		},
		"a block keeps its version while HEAD is a merge commit": func(r *repository) {
			r.merge(func() {}, func() {})
			r.commit()
			r.root("dev", widget)
			r.root("network", net)
			locks(r, "network", ofDev)
		},
		"dev deletes a block whose namesake prod has had beside a sibling": func(r *repository) {
			r.root("dev", widgetAndNet+"; second="+net)
			r.lock("")
			r.root("prod", widgetAndNet+"; second="+net)
			r.lockAndCommit("")
			r.root("dev", widgetAndNet)
			locks(r, "prod", both("1.1.0"))
		},
		"a new directory removes nothing": func(r *repository) {
			r.root("qa", widgetAndNet)
			locks(r, "qa", both("1.0.0"))
		},
		"a renamed prod does not take the version of a block that dev deletes": func(r *repository) {
			r.rename("prod", "live")
			r.root("dev", widget)
			locks(r, "live", both("1.1.0"))
		},
		"a block keeps its version under another name": func(r *repository) {
			r.root("dev", widget)
			r.root("network", "vpc="+net)
			locks(r, "network", ofDev)
		},
		"a block that appears after a lock is new": func(r *repository) {
			r.root("dev", widget)
			r.lock("")
			r.root("network", net)
			locks(r, "network", oldest)
		},
		"a new directory does not take the version of a block that dev renames": func(r *repository) {
			r.root("dev", widget+"; vpc="+net)
			r.root("qa", widgetAndNet)
			locks(r, "qa", both("1.0.0"))
			r.has("dev", both("1.2.0"))
		},
		"a new directory does not take the version of a block that dev moves into a local module": func(r *repository) {
			r.library("library", net)
			r.root("dev", widget+"; ../library")
			r.root("qa", widgetAndNet)
			locks(r, "qa", both("1.0.0"))
			r.has("dev", both("1.2.0"))
		},
		"if dev and prod both lose the block, prod's does not get dev's version": func(r *repository) {
			r.root("dev", widget)
			r.root("prod", widget)
			r.root("prod-network", net)
			locks(r, "prod-network", oldest)
		},
		"if two directories gain the block, neither gets dev's version": func(r *repository) {
			r.root("dev", widget)
			r.root("network", net)
			r.root("qa", widgetAndNet)
			locks(r, "qa", both("1.0.0"))
			r.has("network", oldest)
		},
		"a block that prod restores has its earlier version": func(r *repository) {
			r.root("prod", widget)
			r.lockAndCommit("")
			r.root("dev", widget)
			r.root("prod", widgetAndNet)
			locks(r, "prod", both("1.1.0"))
		},
	}.run(t, withBystanders, func(r *repository) { r.lockAndCommit(bothTo("1.2.0", "dev")) })
}

func TestMovedBlockKeepsItsNestedCalls(t *testing.T) {
	const app = "acme/app/aws 1.0.0"
	stories{
		"the call inside the module keeps its version": func(r *repository) {
			r.publish(app + " requires " + net)
			r.root("dev", widget+"; "+app)
			r.root("prod", widget+"; "+app)
			r.lock("")
			r.lockAndCommit("--upgrade=acme/net/aws:1.2.0 --root=//dev")
			r.root("dev", widget)
			r.root("service", app)
			r.lock("")
			r.has("service", app+"; acme/net/aws 1.2.0")
			r.has("prod", app+"; "+both("1.1.0"))
			r.hasUnmovedBystanders()
		},
	}.run(t, withBystanders)
}

// prod is behind dev, and qa is ahead.
func TestMovedBlocksOfABranch(t *testing.T) {
	stories{
		"a block keeps its commit": func(r *repository) {
			r.root("dev", "")
			r.root("network", mainBranch)
			r.lock("")
			r.hasCommits("network tried; prod old; qa untried")
		},
		"a new directory does not take the commit of a block that dev has deleted earlier": func(r *repository) {
			r.root("dev", mainBranch+"; dns="+mainBranch)
			r.root("prod", "dns="+mainBranch)
			r.lockAndCommit("")
			r.root("dev", mainBranch)
			r.lockAndCommit("")
			r.root("copy", "dns="+mainBranch)
			r.lock("")
			r.hasCommits("copy untried; dev tried; prod old; qa untried")
		},
		"a directory that calls the branch already keeps its own commit": func(r *repository) {
			r.root("prod", "other="+mainBranch)
			r.lock("")
			r.root("dev", "")
			r.root("prod", "other="+mainBranch+"; "+mainBranch)
			r.lock("")
			r.hasCommits("prod old; qa untried")
		},
	}.run(t, withDevAheadOnABranch, func(r *repository) { r.lockAndCommit(upgradeMain + " --root=//qa") })
}
