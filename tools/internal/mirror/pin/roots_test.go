package pin_test

import (
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/mirror/pin"
)

// In these rows, sync manages the directory app. Its rules //app:dev and //app:prod list their versions.

// withRoots has both roots at widget and net 1.0.0. Versions up to 1.2.0 have been published since.
func withRoots(r *repository) {
	r.publish(elements(both("1.0.0"))...)
	r.root("app", widgetAndNet)
	r.environments("app", "dev prod")
	r.lockAndCommit("")
	r.publish(elements(both("1.1.0") + "; " + both("1.2.0"))...)
}

func TestRootsWithRules(t *testing.T) {
	stories{
		"roots of one directory have their own versions": func(r *repository) {
			r.lock("--upgrade --root=//app:dev")
			r.has("//app:dev", both("1.2.0"))
			r.has("//app:prod", both("1.0.0"))
			r.checkReports("//app:dev: upgraded acme/widget 1.0.0 1.2.0 (upgrade)",
				"//app:dev: upgraded acme/net/aws 1.0.0 1.2.0 (upgrade)")
		},
		"a promotion takes the versions of another root": func(r *repository) {
			r.lock("--upgrade=acme/widget:1.1.0 --upgrade=acme/net/aws:1.1.0 --root=//app:dev")
			r.lock("--upgrade --root=//app:prod --like=//app:dev")
			r.has("//app:prod", both("1.1.0"))
		},
		"a new root inherits the versions of its module's roots, and not the newest locked ones": func(r *repository) {
			r.root("other", "acme/widget >= 1.2")
			r.lock("")
			r.environments("app", "dev prod qa")
			r.lock("")
			r.has("//app:qa", both("1.0.0"))
		},
		"--prune needs all roots of a directory, or none": func(r *repository) {
			for _, roots := range []string{"--root=//app:dev", "--root=//... --root=-//app:prod"} {
				r.refuses("--prune "+roots, pin.ErrPartlySelected)
			}
			r.lock("--prune --root=//app:dev --root=//app:prod")
			r.lock("--prune --root=//app")
			r.lock("--prune --root=//... --root=-//app:dev --root=-//app:prod")
		},
		"each of two calls keeps its version in a list that has both": func(r *repository) {
			r.root("app", widgetAndNet+"; new=acme/net/aws 1.1.0")
			r.lock("")
			r.root("app", widgetAndNet+"; new="+net)
			r.lock("")
			r.hasCall("//app:prod", "net", "1.0.0")
			r.hasCall("//app:prod", "new", "1.1.0")
			r.reports()
		},
		"roots that share a tracked lock file move only together": func(r *repository) {
			r.trackedLockFile("app", "acme/widget 1.0.0")
			r.lock("")
			r.refuses("--upgrade=acme/widget --root=//app:dev", errCheckUpgrade)
			r.lock("--upgrade=acme/widget --root=//app:dev --root=//app:prod")
			r.hasLockFile("app", "acme/widget 1.2.0")
		},
		"a list with a keep comment stays": func(r *repository) {
			r.keepLists("app")
			for _, flags := range []string{"--upgrade", "--upgrade=acme/widget", "--upgrade --root=//app:prod"} {
				r.lock(flags)
				r.has("//app:prod", both("1.0.0"))
				if warnings := r.last.warnings["CheckUpgrade"]; len(warnings) != 1 || !strings.Contains(warnings[0], "1.0.0") {
					r.Errorf("%s warns of %q", flags, warnings)
				}
			}
			r.refuses("--upgrade=acme/widget:1.1.0 --root=//app:prod", errCheckUpgrade)
			r.root("other", widget) // takes the named version, which is otherwise refused
			r.lock("--upgrade=acme/widget:1.1.0")
			if warnings := r.last.warnings["CheckUpgrade"]; len(warnings) != 2 || !strings.Contains(warnings[1], "1.0.0") {
				r.Errorf("a named version warns of %q", warnings)
			}
		},
		"a syntax error loses no version": func(r *repository) {
			r.lock("--upgrade=acme/widget:1.1.0 --root=//app:dev")
			r.breakSyntax("app")
			r.lock("--upgrade")
			r.root("app", widgetAndNet)
			r.lock("")
			r.has("//app:dev", "acme/widget 1.1.0; acme/net/aws 1.0.0")
			r.has("//app:prod", both("1.0.0"))
		},
		"a restored call gets the version of each root": func(r *repository) {
			r.lockAndCommit("--upgrade=acme/net/aws:1.1.0 --root=//app:dev")
			r.root("app", widget)
			r.lockAndCommit("")
			r.root("app", widgetAndNet)
			r.lock("")
			r.has("//app:dev", "acme/widget 1.0.0; acme/net/aws 1.1.0")
			r.has("//app:prod", both("1.0.0"))
		},
		"in a merge, each root gets the newer version of the sides that have changed it": func(r *repository) {
			r.merge(r.locks("--upgrade=acme/widget:1.1.0"), r.locks("--upgrade=acme/widget:1.2.0 --root=//app:dev"))
			r.lock("")
			r.has("//app:dev", "acme/widget 1.2.0; acme/net/aws 1.0.0")
			r.has("//app:prod", "acme/widget 1.1.0; acme/net/aws 1.0.0")
		},
		"a rollback that the next run would undo has to wait for the merge commit": func(r *repository) {
			r.merge(r.locks("--upgrade=acme/widget:1.1.0"), r.locks("--upgrade=acme/widget:1.2.0 --root=//app:dev"))
			r.lock("")
			r.refuses("--upgrade=acme/widget:1.1.0 --root=//app:dev", errCheckUpgrade)
		},
		"the check finds a downgrade behind a renamed root": func(r *repository) {
			r.root("app", widget)
			r.lockAndCommit("--upgrade --root=//app:prod")
			r.environments("app", "dev live")
			delete(r.lists, "//app:prod")
			r.lock("")
			r.checkReports("//app:live: downgraded acme/widget 1.2.0 1.0.0 (downgrade)")
		},
	}.run(t, withRoots)
}

func TestRootsThatCallABranch(t *testing.T) {
	stories{
		"they share one commit, so an upgrade has to select all of them": func(r *repository) {
			r.root("app", mainBranch)
			r.environments("app", "blue green")
			r.lock("")
			r.refuses(upgradeMain+" --root=//app:blue", errCheckUpgrade)
			r.lock(upgradeMain + " --root=//app")
			r.hasCommits("//app:blue untried; //app:green untried; prod old; dev tried")
		},
	}.run(t, withDevAheadOnABranch)
}
