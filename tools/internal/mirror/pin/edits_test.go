package pin_test

import "testing"

// In these rows, files are edited or cannot be read, and no flag asks for another version.

func TestEditedConstraints(t *testing.T) {
	stories{
		"a looser constraint moves nothing, even if it is that of dev": func(r *repository) {
			r.root("dev", "acme/widget >= 1.0")
			r.lock("--upgrade --root=//dev")
			r.root("prod", "acme/widget >= 1.0")
			r.lock("")
			r.hasWidgets("prod 1.0.0; dev 1.3.0")
			r.reports()
		},
		"a raised minimum takes a locked version before a published one": func(r *repository) {
			r.lock("--upgrade=acme/widget:1.2.0 --root=//dev")
			r.root("prod", "acme/widget >= 1.1")
			r.lock("")
			r.reports("prod: upgraded acme/widget 1.0.0 1.2.0 (constraint)")
		},
		"a raised minimum takes the version of the same constraint, and not dev's trial": func(r *repository) {
			r.root("qa", "acme/widget >= 1.1")
			r.lock("--upgrade=acme/widget:1.1.0 --root=//qa")
			r.lock("--upgrade --root=//dev")
			r.root("prod", "acme/widget >= 1.1")
			r.lock("")
			r.hasWidgets("prod 1.1.0; qa 1.1.0; dev 1.3.0")
		},
		"a lowered maximum takes the newest locked version, and not the older one of the same constraint": func(r *repository) {
			r.root("legacy", "acme/widget < 1.3")
			r.lock("--upgrade=acme/widget:1.2.0 --root=//dev")
			r.lock("--upgrade --root=//prod")
			r.root("prod", "acme/widget < 1.3")
			r.lock("")
			r.hasWidgets("prod 1.2.0; legacy 1.0.0; dev 1.2.0")
		},
		"!= is no request to roll back, so dev does not get the older version of prod": func(r *repository) {
			r.lock("--upgrade=acme/widget:1.1.0 --root=//dev")
			r.root("dev", "acme/widget ~> 1.0, != 1.1.0")
			r.lock("")
			r.hasWidgets("dev 1.3.0; prod 1.0.0")
		},
		"a new directory gets the version of its constraint, and not dev's trial": func(r *repository) {
			r.lock("--upgrade --root=//dev")
			r.root("qa", widget)
			r.lock("")
			r.reports("qa: added acme/widget 1.0.0")
		},
		"a hand-written entry does not move with a directory that has its constraint": func(r *repository) {
			r.entry(widget, "1.0.0")
			r.lock("--upgrade --root=//dev --root=//prod")
			r.selects(widget, "1.0.0")
			r.hasWidgets("dev 1.3.0; prod 1.3.0")
		},
	}.run(t, withWidget)
}

func TestUnreadDirectories(t *testing.T) {
	t.Parallel()
	for name, hide := range map[string]func(r *repository, dir string){
		"with a syntax error":       (*repository).breakSyntax,
		"outside a sparse checkout": func(r *repository, dir string) { r.leaveOut(dir) },
	} {
		upgradeWithout := func(r *repository, dir string) {
			hide(r, dir)
			r.lock("--upgrade --prune")
			r.leaveOut()
			r.root(dir, widgetAndNet)
			r.lock("")
		}
		t.Run(name, func(t *testing.T) {
			stories{
				"dev keeps its newer versions": func(r *repository) {
					upgradeWithout(r, "dev")
					r.has("dev", both("1.1.0"))
					r.has("prod", both("1.2.0"))
				},
				"prod keeps its older versions": func(r *repository) {
					upgradeWithout(r, "prod")
					r.has("dev", both("1.2.0"))
					r.has("prod", both("1.0.0"))
				},
			}.run(t, withDevAhead)
		})
	}
}

func TestLockFiles(t *testing.T) {
	stories{
		"a tracked file takes precedence over the locked version": func(r *repository) {
			r.trackedLockFile("prod", "acme/widget 1.1.0")
			r.lock("")
			r.hasWidgets("prod 1.1.0; dev 1.0.0")
		},
		"a bot's edit of a tracked file is reported": func(r *repository) {
			r.trackedLockFile("prod", "acme/widget 1.0.0")
			r.lockAndCommit("")
			r.trackedLockFile("prod", "acme/widget 1.2.0")
			r.lock("")
			r.checkReports("prod: upgraded acme/widget 1.0.0 1.2.0 (upgrade)")
		},
		"an upgrade keeps a tracked file current, and leaves that of prod": func(r *repository) {
			r.trackedLockFile("dev", "acme/widget 1.0.0")
			r.trackedLockFile("prod", "acme/widget 1.0.0")
			r.lock("--upgrade --root=//dev")
			r.hasLockFile("dev", "acme/widget 1.3.0")
			r.hasLockFile("prod", "acme/widget 1.0.0")
		},
		"a version outlasts its tracked file": func(r *repository) {
			r.trackedLockFile("prod", "acme/widget 1.1.0")
			r.lock("")
			r.trackedLockFile("prod", "")
			r.lock("")
			r.hasWidgets("prod 1.1.0; dev 1.0.0")
		},
		"an untracked file does not override a locked version": func(r *repository) {
			r.untrackedLockFile("prod", "acme/widget 1.2.0")
			r.lock("")
			r.hasWidgets("prod 1.0.0")
		},
		"a directory that joins the lock keeps the version of its untracked file": func(r *repository) {
			r.root("qa", widget)
			r.untrackedLockFile("qa", "acme/widget 1.2.0")
			r.lock("")
			r.hasWidgets("qa 1.2.0; prod 1.0.0")
		},
		"a renamed directory does not join the lock": func(r *repository) {
			r.rename("prod", "live")
			r.untrackedLockFile("live", "acme/widget 1.2.0")
			r.lock("")
			r.hasWidgets("live 1.0.0")
		},
		"the file that a commit hook leaves in a library selects nothing": func(r *repository) {
			r.library("library", "acme/widget >= 1.0")
			r.untrackedLockFile("library", "acme/widget 1.3.0")
			r.root("prod", widget+"; ../library")
			r.lock("")
			r.hasWidgets("library 1.0.0; prod 1.0.0")
		},
		"a tracked file gets the newer version of the two sides of a merge": func(r *repository) {
			r.trackedLockFile("dev", "acme/widget 1.0.0")
			r.lock("")
			r.merge(r.locks("--upgrade=acme/widget:1.1.0 --root=//dev"), r.locks("--upgrade=acme/widget:1.2.0 --root=//dev"))
			r.lock("")
			r.hasLockFile("dev", "acme/widget 1.2.0")
			r.hasWidgets("dev 1.2.0; prod 1.0.0")
		},
	}.run(t, withWidget)
}
