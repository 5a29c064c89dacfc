package pin_test

import (
	"testing"

	"rules_tf_mirror/tools/internal/format/fact"
)

// In these rows, a requirement is removed and restored. The version comes from the directory's restored file, or from its
// removed block.

// removeAndRestore commits the removal of a directory, and brings its files back without locking them.
func removeAndRestore(r *repository, dir string) {
	r.remove(dir)
	r.lockAndCommit("")
	r.restore(dir)
}

// removeAndRewrite takes the calls out of dev, and writes them again without locking them. So only its removed blocks have their versions.
func removeAndRewrite(r *repository, remaining string) {
	requires := r.directories["dev"].requires
	r.root("dev", remaining)
	r.lockAndCommit("")
	r.root("dev", requires)
}

func TestRecallOfVersions(t *testing.T) {
	stories{
		"dev returns with the versions of its trial": func(r *repository) {
			removeAndRestore(r, "dev")
			r.lock("")
			r.has("dev", both("1.1.0"))
			r.has("prod", both("1.0.0"))
		},
		"prod returns with its old versions, and not with dev's": func(r *repository) {
			removeAndRestore(r, "prod")
			r.lock("")
			r.has("prod", both("1.0.0"))
			r.has("dev", both("1.1.0"))
			r.checkReports("prod: added acme/widget 1.0.0", "prod: added acme/net/aws 1.0.0")
		},
		"a call returns with its version": func(r *repository) {
			r.root("prod", widget)
			r.lockAndCommit("")
			r.root("prod", widgetAndNet)
			r.lock("")
			r.has("prod", both("1.0.0"))
			r.reports("prod: added acme/net/aws 1.0.0")
		},
		"a call returns with its version before the removal is committed": func(r *repository) {
			r.root("dev", widget)
			r.lock("")
			r.root("dev", widgetAndNet)
			r.lock("")
			r.has("dev", both("1.1.0"))
		},
		"a call returns with its last version": func(r *repository) {
			r.lockAndCommit("--upgrade=acme/net/aws:1.1.0")
			r.lockAndCommit("--upgrade=acme/net/aws:1.2.0")
			r.root("prod", widget)
			r.lockAndCommit("--upgrade=acme/net/aws:1.0.0")
			r.restore("prod")
			r.lock("")
			r.has("prod", "acme/widget 1.0.0; acme/net/aws 1.2.0")
		},
		"a pruned provider returns with its version": func(r *repository) {
			r.root("dev", net)
			r.lockAndCommit("")
			r.lockAndCommit("--prune")
			r.restore("dev")
			r.lock("")
			r.has("dev", both("1.1.0"))
			r.has("prod", both("1.0.0"))
		},
		"each of two calls returns with its own version": func(r *repository) {
			r.root("dev", widgetAndNet+"; old=acme/net/aws 1.0.0")
			r.lockAndCommit("")
			r.root("dev", widgetAndNet+"; old=acme/net/aws >= 1.0.0")
			r.lockAndCommit("")
			removeAndRestore(r, "dev")
			r.lock("")
			r.hasCall("dev", "net", "1.1.0")
			r.hasCall("dev", "old", "1.0.0")
		},
		"a unit returns with its version": func(r *repository) {
			r.library("library", net)
			r.unit("dev", "../library")
			r.lockAndCommit("--prune")
			removeAndRestore(r, "dev")
			r.lock("")
			r.has("dev", "acme/net/aws 1.1.0")
		},
		"a copy of prod gets its versions, although dev was deleted": func(r *repository) {
			r.remove("dev")
			r.lockAndCommit("")
			r.root("prod-eu", widgetAndNet)
			r.lock("")
			r.has("prod-eu", both("1.0.0"))
		},
		"a root module without a backend gets its call back, because nothing calls it": func(r *repository) {
			r.library("dev", widget)
			r.library("prod", widgetAndNet)
			r.lockAndCommit("")
			r.library("dev", widgetAndNet)
			r.lock("")
			r.has("dev", both("1.1.0"))
			r.has("prod", both("1.0.0"))
		},
		"prod without a backend gets its call back, and not the version of dev": func(r *repository) {
			r.library("dev", widgetAndNet)
			r.library("prod", widget)
			r.lockAndCommit("")
			r.library("prod", widgetAndNet)
			r.lock("")
			r.has("prod", both("1.0.0"))
			r.has("dev", both("1.1.0"))
		},
		"a new caller of a library has had no version, so it does not get the library's": func(r *repository) {
			r.library("library", widgetAndNet)
			r.root("dev", widget+"; ../library")
			r.lock("")
			r.lockAndCommit("--upgrade=acme/net/aws:1.1.0 --root=//dev --root=//library")
			r.root("qa", widget+"; other=../library")
			r.lock("")
			r.has("qa", both("1.0.0"))
			r.has("dev", both("1.1.0"))
		},
		"a directory that is written anew has no earlier version": func(r *repository) {
			r.remove("dev")
			r.lockAndCommit("")
			r.root("dev", widgetAndNet)
			r.lock("")
			r.has("dev", both("1.0.0"))
		},
		"an excluded version does not return, nor does its patch take its place": func(r *repository) {
			removeAndRewrite(r, widget)
			r.publish("acme/net/aws 1.1.1")
			r.exclude("acme/net/aws:1.1.0")
			r.lock("")
			r.has("dev", "acme/widget 1.1.0; acme/net/aws 1.0.0")
		},
		"a restored file leaves an excluded version as any other file does": func(r *repository) {
			removeAndRestore(r, "dev")
			r.publish(elements(both("1.1.1"))...)
			r.exclude("acme/widget:1.1.0", "acme/net/aws:1.1.0")
			r.lock("")
			r.reports("dev: upgraded acme/widget 1.1.0 1.1.1 (excluded)", "dev: upgraded acme/net/aws 1.1.0 1.1.1 (excluded)")
		},
		"a withdrawn provider in a restored file fails the run, and does not downgrade dev": func(r *repository) {
			removeAndRestore(r, "dev")
			r.dropUnusedLines()
			r.withdraw("acme/widget 1.1.0")
			r.lockWithFailure("", fact.NotFound)
			r.publish("acme/widget 1.1.0")
			r.lock("")
			r.has("dev", both("1.1.0"))
		},
		"a withdrawn module does not return": func(r *repository) {
			removeAndRewrite(r, widget)
			r.dropUnusedLines()
			r.withdraw("acme/net/aws 1.1.0")
			r.lock("")
			r.has("dev", "acme/widget 1.1.0; acme/net/aws 1.0.0")
			r.warnedBy("NotRecalled")
		},
		"a missing token fails the run, and does not downgrade dev": func(r *repository) {
			removeAndRestore(r, "dev")
			r.dropUnusedLines()
			r.failToVerify("acme/widget 1.1.0", fact.Unauthorized)
			r.lockWithFailure("", fact.Unauthorized)
			r.failToVerify("acme/widget 1.1.0", "")
			r.lock("")
			r.has("dev", both("1.1.0"))
		},
		"a directory that takes the name of a deleted one keeps its own versions": func(r *repository) {
			r.remove("dev")
			r.lockAndCommit("")
			r.lockAndCommit("--upgrade")
			r.rename("prod", "dev")
			r.lock("")
			r.has("dev", both("1.2.0"))
		},
		"an upgrade that is not committed is not undone": func(r *repository) {
			r.lock("--upgrade")
			r.root("dev", widget)
			r.lock("")
			r.root("dev", widgetAndNet)
			r.lock("")
			r.has("dev", both("1.2.0"))
		},
		"a call that was in a library which had it already has not been away": func(r *repository) {
			r.lockAndCommit("--upgrade=acme/net/aws:1.1.0")
			r.library("library", net)
			r.root("prod", widget+"; ../library")
			r.lockAndCommit("")
			r.root("dev", widget+"; ../library")
			r.lockAndCommit("")
			r.lockAndCommit("--upgrade")
			r.root("dev", widgetAndNet)
			r.lock("")
			r.has("dev", both("1.2.0"))
		},
		"a call that was in a library meanwhile has not been away": func(r *repository) {
			r.library("library", net)
			r.root("prod", widget+"; ../library")
			r.lockAndCommit("")
			r.lockAndCommit("--upgrade")
			r.remove("library")
			r.root("prod", widgetAndNet)
			r.lock("")
			r.has("prod", both("1.2.0"))
		},
	}.run(t, withDevAhead)
}

func TestRecallThroughALibrary(t *testing.T) {
	stories{
		"a caller returns with its versions": func(r *repository) {
			removeAndRestore(r, "dev")
			r.lock("")
			r.has("dev", both("1.1.0"))
			r.has("prod", both("1.0.0"))
		},
		"a caller returns with its versions before its removal is committed": func(r *repository) {
			r.remove("dev")
			r.lock("")
			r.restore("dev")
			r.lock("")
			r.has("dev", both("1.1.0"))
			r.has("prod", both("1.0.0"))
		},
		"the library's call returns with the version of each caller": func(r *repository) {
			r.library("library", widget)
			r.lockAndCommit("")
			r.restore("library")
			r.lock("")
			r.has("dev", both("1.1.0"))
			r.has("prod", both("1.0.0"))
		},
		"a version that an upgrade has replaced does not return with its directory": func(r *repository) {
			r.lockAndCommit("--upgrade")
			removeAndRestore(r, "dev")
			r.lock("")
			r.has("dev", both("1.2.0"))
		},
		"a version that an upgrade has replaced does not return when the library is renamed": func(r *repository) {
			r.lockAndCommit("--upgrade")
			r.rename("library", "common")
			r.root("dev", "library=../common")
			r.root("prod", "library=../common")
			r.lock("")
			r.has("dev", both("1.2.0"))
			r.has("prod", both("1.2.0"))
		},
		"a version that an upgrade has replaced does not return when the call moves into the directory": func(r *repository) {
			r.lockAndCommit("--upgrade")
			r.root("dev", widgetAndNet)
			r.lock("")
			r.has("dev", both("1.2.0"))
			r.has("prod", both("1.2.0"))
		},
	}.run(t, withDevAheadInALibrary)
}

func TestRecallOfCommits(t *testing.T) {
	stories{
		"dev's call returns to the tip, as with plain Terraform": func(r *repository) {
			removeAndRewrite(r, "")
			r.lock("")
			r.hasCommits("dev untried; prod old")
			r.reports("dev: added " + mainBranch + " untried")
		},
		"one of three calls tries the branch again after two tags": func(r *repository) {
			calls := func(a, others string) {
				r.root("dev", "a=shared.git?ref="+a+"; b=shared.git?ref="+others+"; c=shared.git?ref="+others)
				r.lockAndCommit("")
			}
			for _, tag := range []string{"v1.0.0", "v1.1.0", "v1.2.0"} {
				r.tag("shared.git?ref="+tag, "old")
			}
			calls("main", "v1.0.0")
			calls("v1.1.0", "v1.1.0")
			calls("v1.2.0", "v1.2.0")
			calls("main", "v1.2.0")
			r.has("dev", mainBranch+" untried; shared.git?ref=v1.2.0 old")
			r.has("prod", mainBranch+" old")
		},
		"prod returns with its commit, although the others have moved on": func(r *repository) {
			r.remove("prod")
			r.lockAndCommit("")
			r.lockAndCommit("--upgrade")
			r.restore("prod")
			r.lock("")
			r.hasCommits("prod old; dev untried; qa untried")
		},
		"an upgrade that is not committed is not undone": func(r *repository) {
			r.lock("--upgrade")
			r.root("dev", "")
			r.lock("")
			r.root("dev", mainBranch)
			r.lock("")
			r.hasCommits("dev untried; prod untried")
		},
		"a call that was in a library meanwhile is not rewound": func(r *repository) {
			r.library("library", mainBranch)
			r.root("qa", "../library")
			r.lockAndCommit("")
			r.root("prod", "../library")
			r.lockAndCommit("")
			r.lockAndCommit("--upgrade")
			r.root("prod", mainBranch)
			r.lock("")
			r.hasCommits("prod untried; qa untried")
		},
	}.run(t, withDevAheadOnABranch)
}

// dev calls the library under another block name than prod.
func TestRecallUnderAnotherBlockName(t *testing.T) {
	addDev := func(r *repository) { r.root("dev", widget+"; other=../library") }
	stories{
		"dev returns with its version": func(r *repository) {
			addDev(r)
			r.lock("")
			r.lockAndCommit("--upgrade=acme/net/aws:1.1.0 --root=//dev")
			removeAndRestore(r, "dev")
			r.lock("")
			r.has("dev", "acme/widget 1.0.0; acme/net/aws 1.1.0")
			r.has("prod", both("1.0.0"))
		},
		"a root module returns with the versions of its list": func(r *repository) {
			addDev(r)
			r.environments("dev", "e")
			r.lock("")
			r.lockAndCommit("--upgrade=acme/net/aws:1.1.0 --root=//dev:e")
			r.remove("dev")
			r.lock("")
			r.restore("dev")
			r.lock("")
			r.has("//dev:e", "acme/widget 1.0.0; acme/net/aws 1.1.0")
			r.has("prod", both("1.0.0"))
		},
	}.run(t, func(r *repository) {
		r.publish(elements(both("1.0.0"))...)
		r.library("library", widgetAndNet)
		r.root("prod", "../library")
		r.lockAndCommit("")
		r.publish(elements(both("1.1.0"))...)
	})
}

// The stack file no longer generates dev's unit, so the provider in its section is marked as removed.
func TestRecallOfAGeneratedUnit(t *testing.T) {
	stories{
		"it returns with its version": func(r *repository) {
			r.lock("")
			r.hasWidgets(devDB + " 1.1.0; " + prodDB + " 1.0.0")
		},
		"a withdrawn provider does not return": func(r *repository) {
			r.withdraw("acme/widget 1.1.0")
			r.lock("")
			r.hasWidgets(devDB + " 1.0.0")
			r.warnedBy("NotRecalled", "CheckUpgrade")
		},
		"a version with another signer does not return": func(r *repository) {
			r.failToVerify("acme/widget 1.1.0", fact.WrongSigner)
			r.lock("")
			r.hasWidgets(devDB + " 1.0.0")
		},
		"a missing token fails the run, and does not downgrade the unit": func(r *repository) {
			r.failToVerify("acme/widget 1.1.0", fact.Unauthorized)
			r.lockWithFailure("", fact.Unauthorized)
			r.failToVerify("acme/widget 1.1.0", "")
			r.lock("")
			r.hasWidgets(devDB + " 1.1.0")
		},
	}.run(t, withLocalTemplate, func(r *repository) {
		r.lockAndCommit("--upgrade --root=//" + devDB)
		r.remove(devDB)
		r.lockAndCommit("")
		r.dropUnusedLines()
		r.restore(devDB)
	})
}
