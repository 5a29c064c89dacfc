package pin_test

import "testing"

// In these rows, a directory or a call gets another name. dev is ahead of prod.

func TestRenamedDirectories(t *testing.T) {
	stories{
		"each directory takes its versions along": func(r *repository) {
			r.rename("dev", "test")
			r.rename("prod", "envs/prod")
			r.lock("")
			r.has("test", both("1.1.0"))
			r.has("envs/prod", both("1.0.0"))
			r.reports()
			r.checkReports()
		},
		"two directories swap their names": func(r *repository) {
			r.rename("dev", "next")
			r.rename("prod", "dev")
			r.rename("next", "prod")
			r.lock("")
			r.has("prod", both("1.1.0"))
			r.has("dev", both("1.0.0"))
		},
		"a copy has all versions of its original": func(r *repository) {
			r.copy("dev", "qa")
			r.lock("")
			r.has("qa", both("1.1.0"))
			r.has("prod", both("1.0.0"))
			r.checkReports("qa: added acme/widget 1.1.0", "qa: added acme/net/aws 1.1.0")
		},
		"the versions outlast a run that cannot read the renamed directory": func(r *repository) {
			r.rename("dev", "test")
			r.breakSyntax("test")
			r.lock("")
			r.root("test", widgetAndNet)
			r.lock("")
			r.has("test", both("1.1.0"))
			r.has("prod", both("1.0.0"))
		},
		"a directory that becomes a unit keeps its versions, and again when it is converted back": func(r *repository) {
			r.library("library", widgetAndNet)
			r.unit("dev", "../library")
			r.lock("")
			r.has("dev", both("1.1.0"))
			delete(r.directories, "dev")
			r.root("dev", widgetAndNet)
			r.lock("")
			r.has("dev", both("1.1.0"))
			r.has("prod", both("1.0.0"))
		},
		"the check finds a downgrade behind a rename": func(r *repository) {
			r.rename("dev", "test")
			r.lock(bothTo("1.0.0", "test"))
			r.checkReports("test: downgraded acme/widget 1.1.0 1.0.0 (downgrade)", "test: downgraded acme/net/aws 1.1.0 1.0.0 (downgrade)")
		},
		"the check finds a downgrade behind a rename, although the constraints differ": func(r *repository) {
			r.rename("dev", "test")
			r.root("test", "acme/widget ~> 1.0.0; acme/net/aws ~> 1.0.0")
			r.lock("")
			r.checkReports("test: downgraded acme/widget 1.1.0 1.0.0 (constraint)", "test: downgraded acme/net/aws 1.1.0 1.0.0 (constraint)")
		},
		"the check finds an upgrade behind a rename": func(r *repository) {
			r.rename("prod", "live/prod")
			r.lock("--upgrade=acme/widget --root=//live/prod")
			r.checkReports("live/prod: upgraded acme/widget 1.0.0 1.2.0 (upgrade)")
		},
		"the check takes a new directory with an older version for no downgrade": func(r *repository) {
			r.lockAndCommit("--upgrade --prune")
			r.root("standby", widget)
			r.lock("--upgrade=acme/widget:1.0.0 --root=//standby")
			r.checkReports("standby: added acme/widget 1.0.0")
		},
		"the check takes a new directory with other sources for no rename": func(r *repository) {
			r.remove("dev")
			r.lock("")
			r.root("billing", widget)
			r.lock("")
			r.checkReports("billing: added acme/widget 1.0.0", "dev: removed acme/widget 1.1.0", "dev: removed acme/net/aws 1.1.0")
		},
		"the check takes a new directory with other constraints for no rename": func(r *repository) {
			r.remove("dev")
			r.root("billing", "acme/widget ~> 1.0.0; acme/net/aws ~> 1.0.0")
			r.lock("")
			r.checkReports("billing: added acme/widget 1.0.0", "billing: added acme/net/aws 1.0.0",
				"dev: removed acme/widget 1.1.0", "dev: removed acme/net/aws 1.1.0")
		},
	}.run(t, withDevAhead)
}

// A section stays behind in the top file, so it has to be told of a rename.
func TestRenamedDirectoriesWithSections(t *testing.T) {
	stories{
		"the run asks before prod would get dev's versions": func(r *repository) {
			r.rename("prod", "live")
			r.refuses("", errCheckMoves)
			r.lock("--moved=prod=live")
			r.has("live", both("1.0.0"))
			r.has("dev", both("1.1.0"))
		},
		"the run asks before dev would lose its versions": func(r *repository) {
			r.rename("dev", "test")
			r.refuses("", errCheckMoves)
		},
		"--moved takes the versions along": func(r *repository) {
			r.rename("dev", "test")
			r.lock("--moved=dev=test")
			r.has("test", both("1.1.0"))
			r.has("prod", both("1.0.0"))
			r.checkReports()
			r.reports()
		},
		"--moved works while another directory is unreadable": func(r *repository) {
			r.rename("dev", "test")
			r.breakSyntax("prod")
			r.lock("--moved=dev=test")
			r.has("test", both("1.1.0"))
			if r.book["dev"] != nil {
				r.Error("dev still has a section")
			}
		},
		"--moved works for a directory that is unreadable": func(r *repository) {
			r.rename("dev", "test")
			r.breakSyntax("test")
			r.lock("--moved=dev=test")
			r.root("test", widgetAndNet)
			r.lock("")
			r.has("test", both("1.1.0"))
			r.has("prod", both("1.0.0"))
		},
		"--deleted drops the versions, and the new directory gets those of prod": func(r *repository) {
			r.rename("dev", "test")
			r.lock("--deleted=dev")
			r.has("test", both("1.0.0"))
		},
		"a deleted directory needs no flag beside a new one with other sources": func(r *repository) {
			r.publish("acme/gadget 1.0.0")
			r.remove("dev")
			r.root("billing", "acme/gadget ~> 1.0")
			r.lock("")
			r.has("billing", "acme/gadget 1.0.0")
		},
		"a deleted directory needs no flag beside a new one whose constraints exclude its versions": func(r *repository) {
			r.remove("dev")
			r.root("legacy", "acme/widget ~> 1.0.0")
			r.lock("")
			r.hasWidgets("legacy 1.0.0")
		},
		"--moved of a parent covers all directories below it": func(r *repository) {
			r.rename("dev", "live/dev")
			r.rename("prod", "live/prod")
			r.refuses("", errCheckMoves)
			r.lock("--moved=dev=live/dev --moved=prod=live/prod")
			r.rename("live/dev", "envs/dev")
			r.rename("live/prod", "envs/prod")
			r.refuses("", errCheckMoves)
			r.lock("--moved=live=envs")
			r.has("envs/dev", both("1.1.0"))
			r.has("envs/prod", both("1.0.0"))
		},
		"--moved of a parent leaves the versions of a directory that stays": func(r *repository) {
			r.rename("dev", "live/dev")
			r.rename("prod", "live/prod")
			r.lock("--moved=dev=live/dev --moved=prod=live/prod")
			r.rename("live/prod", "envs/prod")
			r.root("envs/dev", widgetAndNet)
			r.lock("--moved=live=envs")
			r.has("live/dev", both("1.1.0"))
			r.has("envs/prod", both("1.0.0"))
		},
		"a directory that becomes a unit elsewhere needs --moved": func(r *repository) {
			r.remove("dev")
			r.library("library", net)
			r.unit("units/dev", "../../library")
			r.refuses("", errCheckMoves)
			r.lock("--moved=dev=units/dev")
			r.has("units/dev", "acme/net/aws 1.1.0; acme/widget 1.1.0 for its state")
		},
	}.run(t, withDevAhead, func(r *repository) { r.useSections("dev", "prod") })
}

func TestRenamedCalls(t *testing.T) {
	stories{
		"a renamed call takes the version of the call that is gone": func(r *repository) {
			r.root("dev", widget+"; network="+net)
			r.lock("")
			r.has("dev", both("1.1.0"))
			r.has("prod", both("1.0.0"))
			r.reports()
		},
		"a renamed call takes that version beside a call with another": func(r *repository) {
			r.root("dev", widgetAndNet+"; old=acme/net/aws 1.0.0")
			r.lock("")
			r.root("dev", widgetAndNet+"; old="+net)
			r.lock("")
			r.root("dev", widget+"; network="+net+"; old="+net)
			r.lock("")
			r.hasCall("dev", "network", "1.1.0")
			r.hasCall("dev", "old", "1.0.0")
		},
		"a further call takes the version of its sibling": func(r *repository) {
			r.root("dev", widgetAndNet+"; second="+net)
			r.root("prod", widgetAndNet+"; second=acme/net/aws >= 1.0")
			r.lock("")
			r.has("dev", both("1.1.0"))
			r.has("prod", both("1.0.0"))
		},
		"two calls keep their own versions after their constraints are loosened": func(r *repository) {
			r.root("dev", widgetAndNet+"; old=acme/net/aws 1.0.0")
			r.lock("")
			r.root("dev", widgetAndNet+"; old="+net)
			r.lock("")
			r.hasCall("dev", "net", "1.1.0")
			r.hasCall("dev", "old", "1.0.0")
		},
	}.run(t, withDevAhead)
}

func TestRenamesBesideALibrary(t *testing.T) {
	stories{
		"a renamed library needs no --moved": func(r *repository) {
			r.rename("library", "common")
			r.root("dev", "library=../common")
			r.root("prod", "library=../common")
			r.lock("")
			r.has("dev", both("1.1.0"))
			r.has("prod", both("1.0.0"))
		},
		"--moved of a library takes along the versions of its calls": func(r *repository) {
			r.rename("library", "common")
			r.root("dev", "library=../common")
			r.root("prod", "library=../common")
			r.lock("--moved=library=common")
			r.has("dev", both("1.1.0"))
			r.has("prod", both("1.0.0"))
		},
		"a caller and its library can move in one run": func(r *repository) {
			r.rename("library", "modules/common")
			r.rename("dev", "live/dev")
			r.root("live/dev", "library=../../modules/common")
			r.root("prod", "library=../modules/common")
			r.lock("--moved=library=modules/common")
			r.has("live/dev", both("1.1.0"))
			r.has("prod", both("1.0.0"))
		},
		"a caller that moves to another depth keeps the version of the library's call": func(r *repository) {
			r.rename("dev", "live/dev")
			r.root("live/dev", "../../library")
			r.lock("")
			r.has("live/dev", both("1.1.0"))
			r.has("prod", both("1.0.0"))
		},
	}.run(t, withDevAheadInALibrary)
}

func TestRenamedCallersOfABranch(t *testing.T) {
	stories{
		"each directory takes its commit along": func(r *repository) {
			r.rename("prod", "live")
			r.rename("dev", "test")
			r.lock("")
			r.hasCommits("live old; test tried")
		},
		"with a section, dev needs --moved, and keeps its commit": func(r *repository) {
			r.useSections("dev")
			r.rename("dev", "test")
			r.refuses("", errCheckMoves)
			r.lock("--moved=dev=test")
			r.hasCommits("test tried; prod old")
		},
		"dev keeps its commit when it becomes a unit": func(r *repository) {
			r.unit("dev", mainBranch)
			r.lock("")
			r.hasCommits("dev tried; prod old")
		},
	}.run(t, withDevAheadOnABranch)
}
