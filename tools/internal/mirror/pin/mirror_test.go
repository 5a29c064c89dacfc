package pin_test

import "testing"

// In these rows, a line of mirror_json loses its last user.

func TestUnusedVersions(t *testing.T) {
	const widgetTo = "--upgrade=acme/widget:"
	stories{
		"it stays, so that a promotion to it on another branch still passes": func(r *repository) {
			r.lock("")
			r.mirrors("acme/widget 1.0.0; acme/widget 1.1.0 unused; acme/widget 1.2.0")
		},
		"it outlasts a run that changes no version of its source": func(r *repository) {
			r.publish("acme/gadget 1.0.0")
			r.root("qa", widget+"; acme/gadget 1.0.0")
			r.lock("")
			r.mirrors("acme/gadget 1.0.0; acme/widget 1.0.0; acme/widget 1.1.0 unused; acme/widget 1.2.0")
		},
		"the next unused version takes its place": func(r *repository) {
			r.lock(widgetTo + "1.3.0 --root=//dev")
			r.mirrors("acme/widget 1.0.0; acme/widget 1.2.0 unused; acme/widget 1.3.0")
		},
		"it leaves once a further version is in use": func(r *repository) {
			r.root("qa", "acme/widget 1.3.0")
			r.lock("")
			r.mirrors("acme/widget 1.0.0; acme/widget 1.2.0; acme/widget 1.3.0")
		},
		"a team with one version has one too, and the report omits the one that leaves": func(r *repository) {
			r.lock(widgetTo + "1.2.0")
			r.lock("--upgrade")
			r.mirrors("acme/widget 1.2.0 unused; acme/widget 1.3.0")
			r.reports("dev: upgraded acme/widget 1.2.0 1.3.0 (upgrade)", "prod: upgraded acme/widget 1.2.0 1.3.0 (upgrade)")
		},
		"--prune drops it": func(r *repository) {
			r.lock("--prune")
			r.mirrors("acme/widget 1.0.0; acme/widget 1.2.0")
		},
		"it leaves at once if it is excluded": func(r *repository) {
			r.exclude("acme/widget:1.1.0")
			r.lock("")
			r.mirrors("acme/widget 1.0.0; acme/widget 1.2.0")
		},
		"a provider outlasts its last user until --prune, since another branch may add one": func(r *repository) {
			r.remove("dev")
			r.remove("prod")
			for range 2 {
				r.lock("")
				r.mirrors("acme/widget 1.0.0 unused; acme/widget 1.1.0 unused; acme/widget 1.2.0 unused")
			}
			r.lock("--prune")
			r.mirrors("")
		},
		"nothing leaves while a directory is not checked out": func(r *repository) {
			r.leaveOut("prod")
			r.lock("--upgrade --prune")
			r.mirrors("acme/widget 1.0.0 unused; acme/widget 1.1.0 unused; acme/widget 1.2.0 unused; acme/widget 1.3.0")
		},
		"a new directory does not get it": func(r *repository) {
			r.root("qa", "acme/widget < 1.2")
			r.lock("")
			r.hasWidgets("qa 1.0.0; dev 1.2.0; prod 1.0.0")
		},
		"a new directory gets the newest release, if no other line fits": func(r *repository) {
			r.publish("acme/widget 1.1.1")
			r.root("qa", "acme/widget ~> 1.1.0")
			r.lock("")
			r.hasWidgets("qa 1.1.1; dev 1.2.0; prod 1.0.0")
		},
		"an edited constraint does not get it": func(r *repository) {
			r.publish("acme/widget 1.1.1")
			r.root("prod", "acme/widget ~> 1.1.0")
			r.lock("")
			r.hasWidgets("dev 1.2.0; prod 1.1.1")
		},
	}.run(t, withWidget, func(r *repository) {
		r.lock(widgetTo + "1.1.0 --root=//dev")
		r.lockAndCommit(widgetTo + "1.2.0 --root=//dev")
	})
}

func TestUnusedTags(t *testing.T) {
	const first, second, third = "shared.git?ref=v1.0.0", "shared.git?ref=v1.1.0", "shared.git?ref=v1.2"
	calls := func(r *repository, source string) {
		r.Helper()
		r.root("prod", source)
		r.lock("")
	}
	stories{
		"it stays, also through an upgrade": func(r *repository) {
			r.lock("--upgrade")
			r.mirrors(first + " a unused; " + second + " b")
		},
		"the next unused tag takes its place": func(r *repository) {
			calls(r, third)
			r.mirrors(second + " b unused; " + third + " c")
		},
		"one that may move stays until an upgrade would take its present content": func(r *repository) {
			calls(r, third)
			calls(r, second)
			r.mirrors(second + " b; " + third + " c unused")
			r.lock("--upgrade")
			r.mirrors(second + " b")
		},
		"it stays if a branch replaces it, but a branch does not stay": func(r *repository) {
			calls(r, mainBranch)
			r.mirrors(second + " b unused; " + mainBranch + " c")
			calls(r, first)
			r.mirrors(first + " a")
		},
		"it leaves with the last call of its repository": func(r *repository) {
			calls(r, "")
			r.mirrors("")
		},
		"--prune drops it": func(r *repository) {
			r.lock("--prune")
			r.mirrors(second + " b")
		},
	}.run(t, func(r *repository) {
		for _, commit := range []string{"a", "b", "c"} {
			r.push(mainBranch, commit)
		}
		r.tag(first, "a")
		r.tag(second, "b")
		r.tag(third, "c")
		calls(r, first)
		calls(r, second)
	})
}

func TestUnusedCommits(t *testing.T) {
	stories{
		"it leaves at once, and a new directory does not get it": func(r *repository) {
			r.lock("--upgrade --root=//... --like=//dev")
			r.root("new", mainBranch)
			r.lock("")
			r.hasCommits("new untried; prod tried")
			r.mirrors(mainBranch + " tried; " + mainBranch + " untried")
		},
		"it leaves if a merge gives its name to another commit": func(r *repository) {
			r.merge(r.locks(upgradeMain+" --root=//qa"), r.locks("--upgrade"))
			r.lock("")
			r.hasCommits("dev untried; qa untried; prod untried")
		},
	}.run(t, withDevAheadOnABranch)
}
