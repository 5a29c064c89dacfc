package pin_test

import "testing"

// In a row, merge takes the steps of our side first. Our MODULE.bazel.lock is kept if both sides have changed it.

func TestMergeOfVersions(t *testing.T) {
	stories{
		"each side keeps the upgrade of its own directory": func(r *repository) {
			r.root("qa", widget)
			r.lock("")
			r.merge(r.locks("--upgrade=acme/widget:1.1.0 --root=//prod"), r.locks("--upgrade=acme/widget:1.3.0 --root=//dev"))
			r.lock("")
			r.hasWidgets("dev 1.3.0; prod 1.1.0; qa 1.0.0")
			r.disputes("dev: acme/widget 1.0.0 1.3.0 1.3.0", "prod: acme/widget 1.1.0 1.0.0 1.1.0")
		},
		"if both sides have upgraded dev, it gets the newer version, which is theirs": func(r *repository) {
			r.merge(r.locks("--upgrade=acme/widget:1.1.0 --root=//dev"), r.locks("--upgrade=acme/widget:1.2.0 --root=//dev"))
			r.lock("")
			r.hasWidgets("dev 1.2.0; prod 1.0.0")
		},
		"if both sides have upgraded everything, the newer version wins although our lockfile is kept": func(r *repository) {
			r.merge(r.locks("--upgrade=acme/widget:1.1.0"), r.locks("--upgrade=acme/widget:1.2.0"))
			r.lock("")
			r.hasWidgets("dev 1.2.0; prod 1.2.0")
			r.reports("dev: upgraded acme/widget 1.1.0 1.2.0 (merge)", "prod: upgraded acme/widget 1.1.0 1.2.0 (merge)")
		},
		"-X theirs decides for a directory with a .terraform.lock.hcl too": func(r *repository) {
			r.trackedLockFile("dev", "acme/widget 1.0.0")
			r.merge(r.locks("--upgrade --root=//dev"), r.locks("--upgrade=acme/widget:1.1.0 --root=//dev"))
			r.directories["dev"], r.book["dev"] = r.merging.theirs.directories["dev"], r.merging.theirs.book["dev"]
			r.commit()
			r.lock("")
			r.hasWidgets("dev 1.1.0; prod 1.0.0")
		},
		"their rollback of prod wins over the newer version that we have not touched": func(r *repository) {
			r.lock("--upgrade=acme/widget:1.1.0")
			r.merge(r.locks("--upgrade --root=//dev"), r.locks("--upgrade=acme/widget:1.0.0 --root=//prod"))
			r.lock("")
			r.hasWidgets("dev 1.3.0; prod 1.0.0")
		},
		"our rollback of prod wins over the newer version that they have not touched": func(r *repository) {
			r.lock("--upgrade=acme/widget:1.1.0")
			r.merge(r.locks("--upgrade=acme/widget:1.0.0 --root=//prod"), r.locks("--upgrade --root=//dev"))
			r.lock("")
			r.hasWidgets("dev 1.3.0; prod 1.0.0")
		},
		"a promotion that crosses the next trial gives prod the version that it has promoted": func(r *repository) {
			r.lock("--upgrade=acme/widget:1.1.0 --root=//dev")
			r.merge(r.locks("--upgrade --root=//dev"), r.locks("--upgrade --root=//prod --like=//dev"))
			r.lock("")
			r.hasWidgets("dev 1.3.0; prod 1.1.0")
		},
		"a revert of prod's promotion reports nothing for dev, which has moved on before": func(r *repository) {
			r.lock("--upgrade=acme/widget:1.1.0 --root=//dev")
			revert := r.snapshot()
			r.lock(promote)
			r.merge(r.locks("--upgrade --root=//dev"), revert)
			r.lock("")
			r.hasWidgets("dev 1.3.0; prod 1.0.0")
			r.checkReports("prod: downgraded acme/widget 1.1.0 1.0.0 (downgrade)")
		},
		"a revert that brings back an outdated version of dev reports no upgrade of dev": func(r *repository) {
			r.lock("--upgrade=acme/widget:1.1.0 --root=//dev")
			revert := r.snapshot()
			r.lock(promote)
			r.merge(r.locks("--upgrade"), revert)
			r.lock("")
			r.hasWidgets("dev 1.3.0; prod 1.3.0")
			r.reports()
		},
		"our new constraint excludes their upgrade, so prod keeps our version": func(r *repository) {
			r.merge(func() {
				r.root("prod", "acme/widget < 1.2")
				r.lock("--upgrade --root=//prod")
			}, r.locks("--upgrade"))
			r.lock("")
			r.hasWidgets("dev 1.3.0; prod 1.1.0")
		},
		"a merge that was committed without a lock gives the same versions": func(r *repository) {
			r.merge(r.locks("--upgrade=acme/widget:1.1.0"), r.locks("--upgrade=acme/widget:1.2.0"))
			r.commit()
			r.lock("")
			r.hasWidgets("dev 1.2.0; prod 1.2.0")
		},
		"a rollback after the merge commit stays": func(r *repository) {
			r.merge(r.locks("--upgrade=acme/widget:1.1.0 --root=//dev"), r.locks("--upgrade=acme/widget:1.2.0 --root=//dev"))
			r.lockAndCommit("")
			r.lock("--upgrade=acme/widget:1.1.0 --root=//dev")
			r.hasWidgets("dev 1.1.0; prod 1.0.0")
		},
		"a rollback during the merge stays": func(r *repository) {
			r.merge(r.locks("--upgrade=acme/widget:1.1.0 --root=//dev"), r.locks("--upgrade=acme/widget:1.2.0 --root=//dev"))
			r.lock("")
			r.lockAndCommit("--upgrade=acme/widget:1.1.0 --root=//dev")
			r.lock("")
			r.hasWidgets("dev 1.1.0; prod 1.0.0")
		},
		"a version that we exclude does not come back with their upgrade": func(r *repository) {
			r.merge(func() {
				r.exclude("acme/widget:1.3.0")
				r.lock("--upgrade --root=//dev")
			}, r.locks("--upgrade --root=//dev"))
			r.lock("")
			r.hasWidgets("dev 1.2.0; prod 1.0.0")
		},
		"their exclusion is not idle, although we have upgraded past its release": func(r *repository) {
			r.lock("--upgrade=acme/widget:1.1.0")
			r.merge(r.locks("--upgrade"), func() {
				r.exclude("acme/widget:1.1.0")
				r.lock("")
			})
			r.lock("")
			r.hasWidgets("dev 1.3.0; prod 1.3.0")
			r.warnedBy()
		},
		"a hand-written entry gets the newer version of the two sides": func(r *repository) {
			r.publish("acme/gadget 1.0.0", "acme/gadget 1.1.0", "acme/gadget 1.2.0", "acme/gadget 1.3.0")
			r.entry("acme/gadget ~> 1.0", "1.0.0")
			r.merge(r.locks("--upgrade=acme/gadget:1.1.0"), r.locks("--upgrade=acme/gadget:1.2.0"))
			r.lock("")
			r.selects("acme/gadget ~> 1.0", "1.2.0")
			r.reports("MODULE.bazel: upgraded acme/gadget 1.1.0 1.2.0 (merge)")
			r.commit()
			r.lock("--upgrade=acme/gadget:1.1.0")
			r.selects("acme/gadget ~> 1.0", "1.1.0")
		},
	}.run(t, withWidget)
}

func TestMergeOfNewDirectories(t *testing.T) {
	add := func(r *repository, dir, requires, flags string) func() {
		return func() {
			r.root(dir, requires)
			r.lock(flags)
		}
	}
	stories{
		"a directory that they have added keeps its version": func(r *repository) {
			r.merge(r.locks("--upgrade --root=//dev"), add(r, "qa", widget, "--upgrade=acme/widget:1.1.0 --root=//qa"))
			r.lock("")
			r.hasWidgets("dev 1.3.0; qa 1.1.0; prod 1.0.0")
		},
		"a directory that we have added takes no upgrade of dev, whose version it had": func(r *repository) {
			r.lock("--upgrade=acme/widget:1.1.0 --root=//dev")
			r.merge(add(r, "qa", widget, "--upgrade=acme/widget:1.1.0 --root=//qa"), r.locks("--upgrade --root=//dev"))
			r.lock("")
			r.hasWidgets("dev 1.3.0; qa 1.1.0; prod 1.0.0")
		},
		"a directory that we have added takes no upgrade of one that we have deleted": func(r *repository) {
			r.lock("--upgrade=acme/widget:1.2.0 --root=//dev")
			r.merge(func() {
				r.remove("dev")
				r.lock("")
				r.root("ci", widget)
				r.lock("--upgrade=acme/widget:1.1.0 --root=//ci")
			}, r.locks("--upgrade"))
			r.lock("")
			r.hasWidgets("ci 1.1.0; prod 1.3.0")
		},
		"a new directory with its own constraint does not follow their upgrade of all others": func(r *repository) {
			r.merge(add(r, "qa", "acme/widget >= 1.0, < 2.0", ""), r.locks("--upgrade"))
			r.lock("")
			r.hasWidgets("qa 1.0.0; dev 1.3.0; prod 1.3.0")
		},
		"a directory that is added after the merge commit takes the merged version": func(r *repository) {
			r.merge(r.locks("--upgrade --root=//dev"), r.locks("--upgrade --root=//prod"))
			r.lockAndCommit("")
			r.root("qa", widget)
			r.lock("")
			r.hasWidgets("qa 1.3.0; dev 1.3.0; prod 1.3.0")
		},
	}.run(t, withWidget)
}

func TestMergeOfRenames(t *testing.T) {
	renameProd := func(r *repository) func() {
		return func() {
			r.rename("prod", "live")
			r.lock("")
		}
	}
	stories{
		"the renamed directory gets their upgrade of its former name": func(r *repository) {
			r.merge(renameProd(r), r.locks("--upgrade --root=//prod"))
			r.lock("")
			r.hasWidgets("live 1.3.0; dev 1.0.0")
			r.commit()
			r.lock("")
			r.hasWidgets("live 1.3.0; dev 1.0.0")
		},
		"with our providers.json, their upgrade stays": func(r *repository) {
			r.merge(renameProd(r), r.locks("--upgrade --root=//prod"))
			r.mirror = r.merging.ours.mirror
			r.lock("")
			r.hasWidgets("live 1.3.0; dev 1.0.0")
		},
		"their upgrade of another directory causes no warning": func(r *repository) {
			r.merge(renameProd(r), r.locks("--upgrade --root=//dev"))
			r.lock("")
			r.warnedBy()
			r.hasWidgets("live 1.0.0; dev 1.3.0")
		},
		"the renamed directory keeps its version, and takes no upgrade of dev": func(r *repository) {
			r.lock("--upgrade=acme/widget:1.1.0 --root=//prod")
			r.merge(renameProd(r), r.locks("--upgrade --root=//dev"))
			r.lock("")
			r.hasWidgets("live 1.1.0; dev 1.3.0")
		},
		"the rename revives no version that their upgrade has replaced": func(r *repository) {
			r.lock("--upgrade=acme/widget:1.1.0")
			r.lock("--upgrade=acme/widget:1.0.0 --root=//prod")
			r.merge(renameProd(r), r.locks("--upgrade"))
			r.lock("")
			r.hasWidgets("live 1.3.0; dev 1.3.0")
		},
		"the rename does not undo their rollback": func(r *repository) {
			r.lock("--upgrade --root=//prod")
			r.merge(renameProd(r), r.locks("--upgrade=acme/widget:1.1.0 --root=//prod"))
			r.lock("")
			r.hasWidgets("live 1.1.0; dev 1.0.0")
		},
		"a rename with another constraint keeps their upgrade": func(r *repository) {
			r.merge(func() {
				r.rename("prod", "live")
				r.root("live", "acme/widget >= 0.5")
				r.lock("")
			}, r.locks("--upgrade"))
			r.lock("")
			r.hasWidgets("live 1.3.0; dev 1.3.0")
		},
		"a directory that we have converted to a unit gets their upgrade": func(r *repository) {
			r.merge(func() {
				r.library("library", widget)
				r.unit("dev", "../library")
				r.lock("")
			}, r.locks("--upgrade --root=//dev"))
			r.lock("")
			r.hasWidgets("dev 1.3.0; prod 1.0.0")
		},
	}.run(t, withWidget)
}

func TestMergeOfModules(t *testing.T) {
	stories{
		"their promotion of a module crosses our next trial": func(r *repository) {
			r.merge(r.locks("--upgrade --root=//dev"), r.locks("--upgrade=acme/net/aws --root=//prod --like=//dev"))
			r.lock("")
			r.has("dev", both("1.2.0"))
			r.has("prod", "acme/widget 1.0.0; acme/net/aws 1.1.0")
		},
		"each source is merged by itself": func(r *repository) {
			r.merge(r.locks("--upgrade=acme/widget --root=//prod"), r.locks("--upgrade=acme/net/aws --root=//prod"))
			r.lock("")
			r.has("prod", both("1.2.0"))
			r.has("dev", both("1.1.0"))
		},
	}.run(t, withDevAhead)
}

// Both calls of net in qa call subnet with one constraint, so they share a block.
func TestMergeOfNestedCallsWithOneBlock(t *testing.T) {
	const netTwice = "acme/net/aws >= 1.0; ../library"
	sides := func(r *repository) (addQA, upgradeDev func()) {
		return func() {
			r.root("qa", netTwice)
			r.lock("--upgrade=acme/net/aws --root=//qa")
			r.lock("--upgrade=acme/subnet/aws:1.2.0 --root=//qa")
		}, r.locks("--upgrade --root=//dev")
	}
	expectOneSubnet := func(r *repository) {
		r.lock("")
		r.has("qa", "acme/net/aws 1.1.0; acme/subnet/aws 1.2.0")
		r.has("prod", "acme/net/aws 1.0.0; acme/subnet/aws 1.0.0")
	}
	stories{
		"we have added the directory": func(r *repository) {
			r.merge(sides(r))
			expectOneSubnet(r)
		},
		"they have added the directory": func(r *repository) {
			addQA, upgradeDev := sides(r)
			r.merge(upgradeDev, addQA)
			expectOneSubnet(r)
		},
	}.run(t, func(r *repository) {
		r.publish("acme/net/aws 1.0.0 requires acme/subnet/aws >= 1.0", "acme/subnet/aws 1.0.0")
		r.library("library", net)
		r.root("dev", netTwice)
		r.root("prod", netTwice)
		r.lockAndCommit("")
		r.publish("acme/net/aws 1.1.0 requires acme/subnet/aws >= 1.2", "acme/subnet/aws 1.2.0", "acme/subnet/aws 1.3.0")
	})
}

func TestMergeOfCommits(t *testing.T) {
	// upgrade pushes a commit at once, so the order of the calls is that of the commits.
	upgrade := func(r *repository, commit, flags string) func() {
		r.push(mainBranch, commit)
		return r.locks("--upgrade=" + mainBranch + ":" + commit + " " + flags)
	}
	stories{
		"each side keeps the commit of its own directory": func(r *repository) {
			r.merge(upgrade(r, "a", "--root=//dev"), upgrade(r, "b", "--root=//qa"))
			r.lock("")
			r.hasCommits("dev a; qa b; prod old")
		},
		"if both sides have upgraded dev, it gets the newer commit, which is theirs": func(r *repository) {
			r.merge(upgrade(r, "a", "--root=//dev"), upgrade(r, "b", "--root=//dev"))
			r.push(mainBranch, "untried")
			r.lock("")
			r.hasCommits("dev b; qa old; prod old")
		},
		"if both sides have upgraded dev, it gets the newer commit, which is ours": func(r *repository) {
			theirs := upgrade(r, "a", "--root=//dev")
			r.merge(upgrade(r, "b", "--root=//dev"), theirs)
			r.lock("")
			r.hasCommits("dev b; qa old; prod old")
		},
		"their later upgrade of all directories replaces our commit of dev": func(r *repository) {
			r.merge(upgrade(r, "a", "--root=//dev"), upgrade(r, "b", ""))
			r.lock("")
			r.hasCommits("dev b; qa b; prod b")
		},
		"their later upgrade of dev stays ahead of our upgrade of all directories": func(r *repository) {
			r.merge(upgrade(r, "a", ""), upgrade(r, "b", "--root=//dev"))
			r.lock("")
			r.hasCommits("dev b; qa a; prod a")
		},
		"their rollback of prod wins over the newer commit that we have not touched": func(r *repository) {
			upgrade(r, "bad", "--root=//prod")()
			r.merge(upgrade(r, "next", "--root=//dev"), r.locks("--upgrade="+mainBranch+":old --root=//prod"))
			r.lock("")
			r.hasCommits("dev next; qa old; prod old")
		},
		"a rollback during the merge stays": func(r *repository) {
			r.merge(func() {}, upgrade(r, "bad", "--root=//dev"))
			r.lockAndCommit("--upgrade=" + mainBranch + ":old --root=//dev")
			r.lock("")
			r.hasCommits("dev old; qa old; prod old")
		},
		"a renamed directory gets their commit": func(r *repository) {
			r.merge(func() {
				r.rename("dev", "test")
				r.lock("")
			}, upgrade(r, "tried", "--root=//dev"))
			r.lock("")
			r.hasCommits("test tried; qa old; prod old")
		},
	}.run(t, withBranch)
}
