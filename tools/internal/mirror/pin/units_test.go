package pin_test

import "testing"

// withUnits has the units dev and prod at widget 1.0.0, which their source requires. Later versions have been published since.
func withUnits(r *repository) {
	r.publish("acme/widget 1.0.0")
	r.library("library", "acme/widget >= 1.0")
	r.unit("dev", "../library")
	r.unit("prod", "../library")
	r.lockAndCommit("")
	r.publish("acme/widget 1.1.0", "acme/widget 1.2.0", "acme/widget 2.0.0")
}

func TestUnits(t *testing.T) {
	stories{
		"units with one source have their own versions": func(r *repository) {
			r.lock("--upgrade --root=//dev")
			r.hasWidgets("dev 2.0.0; prod 1.0.0")
			r.reports("dev: upgraded acme/widget 1.0.0 2.0.0 (upgrade)")
		},
		"a new unit gets the oldest version, with a warning that it may have run another": func(r *repository) {
			r.lock("--upgrade --root=//dev")
			r.unit("qa", "../library")
			r.lock("")
			r.hasWidgets("qa 1.0.0")
			r.warnedBy("CheckUpgrade")
		},
		"a renamed unit causes no such warning": func(r *repository) {
			r.rename("prod", "live")
			r.lock("")
			r.hasWidgets("live 1.0.0")
			r.warnedBy()
		},
		"a generated constraint limits an upgrade": func(r *repository) {
			r.generate("dev", "acme/widget < 1.2")
			r.lock("--upgrade")
			r.hasWidgets("dev 1.1.0; prod 2.0.0")
		},
		"a unit and its own files get one version that both allow": func(r *repository) {
			r.library("limits", "acme/widget < 1.2")
			r.unit("qa", "acme/net/aws 1.0.0")
			r.publish("acme/net/aws 1.0.0 requires acme/widget >= 1.0")
			r.library("qa", "../limits")
			r.lock("--upgrade --root=//qa")
			r.has("qa", "acme/net/aws 1.0.0; acme/widget 1.1.0")
			r.hasWidgets("prod 1.0.0")
		},
		"a generated file replaces the constraint of the unit's own file": func(r *repository) {
			r.library("dev", "acme/widget ~> 1.0.0")
			r.generate("dev", "acme/widget ~> 2.0")
			r.lock("")
			r.hasWidgets("dev 2.0.0; prod 1.0.0")
		},
		"a unit keeps its version when it gets a file of its own": func(r *repository) {
			r.lock("--upgrade=acme/widget:1.1.0 --root=//dev")
			r.library("dev", "acme/widget >= 0.5")
			r.lock("")
			r.hasWidgets("dev 1.1.0; prod 1.0.0")
		},
		"a call in the source keeps its version after its constraint is loosened": func(r *repository) {
			r.publish("acme/net/aws 1.0.0")
			r.library("library", net)
			r.lock("--prune")
			r.publish("acme/net/aws 1.1.0", "acme/net/aws 1.2.0")
			r.lock("--upgrade=acme/net/aws:1.1.0 --root=//dev")
			r.library("library", "acme/net/aws >= 1.0")
			r.lock("")
			r.has("dev", "acme/net/aws 1.1.0")
			r.has("prod", "acme/net/aws 1.0.0")
		},
		"an upgrade keeps a tracked lock file current, and leaves the entry that only the state may need": func(r *repository) {
			r.publish("acme/gadget 1.0.0", "acme/gadget 1.1.0")
			r.trackedLockFile("dev", "acme/widget 1.1.0; acme/gadget 1.0.0")
			r.lock("")
			r.has("dev", "acme/widget 1.1.0; acme/gadget 1.0.0")
			r.lock("--upgrade --root=//dev")
			r.hasLockFile("dev", "acme/widget 2.0.0; acme/gadget 1.0.0")
			r.hasWidgets("prod 1.0.0")
		},
	}.run(t, withUnits)
}
