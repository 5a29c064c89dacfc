package pin_test

import (
	"testing"

	"rules_tf_mirror/tools/internal/format/fact"
)

// In these rows, a directory stops requiring a provider that its state may still need.

func TestRemovedProviders(t *testing.T) {
	removeFromDev := func(r *repository) func() {
		return func() {
			r.root("dev", "")
			r.lock("")
		}
	}
	stories{
		"the provider stays for the state until --prune": func(r *repository) {
			r.root("dev", "")
			r.lock("")
			r.has("dev", "acme/widget 1.0.0 for its state")
			r.reports("dev: kept acme/widget 1.0.0 1.0.0")
			r.lock("--prune")
			r.has("dev", "")
			r.hasWidgets("prod 1.0.0")
			r.reports("dev: removed acme/widget 1.0.0")
		},
		"dev's own version stays, and not that of prod": func(r *repository) {
			r.lock("--upgrade=acme/widget:1.1.0 --root=//dev")
			r.root("dev", "")
			r.lock("")
			r.has("dev", "acme/widget 1.1.0 for its state")
		},
		"an upgrade does not move it": func(r *repository) {
			r.root("prod", "")
			r.lock("--upgrade")
			r.has("prod", "acme/widget 1.0.0 for its state")
			r.hasWidgets("dev 1.3.0")
		},
		"it is the version of a requirement that returns": func(r *repository) {
			r.root("prod", "")
			r.lock("--upgrade")
			r.root("prod", widget)
			r.lock("")
			r.hasWidgets("prod 1.0.0; dev 1.3.0")
		},
		"it moves with its directory": func(r *repository) {
			r.root("prod", "")
			r.lock("")
			r.rename("prod", "live")
			r.lock("")
			r.has("live", "acme/widget 1.0.0 for its state")
		},
		"a deleted directory keeps nothing": func(r *repository) {
			r.remove("dev")
			r.lock("")
			r.checkReports("dev: removed acme/widget 1.0.0")
		},
		"--prune waits while a directory is unreadable": func(r *repository) {
			r.root("prod", "")
			r.lock("")
			r.breakSyntax("dev")
			r.lock("--prune")
			r.has("prod", "acme/widget 1.0.0 for its state")
		},
		"a misspelled provider is not kept": func(r *repository) {
			r.root("dev", widget+"; acme/wigdet 1.0.0")
			r.lockWithFailure("", fact.NotFound)
			r.root("dev", widget)
			r.lock("")
			r.hasWidgets("dev 1.0.0")
		},
		"the provider of a library stays for its callers, and not for the library": func(r *repository) {
			r.library("library", widget)
			r.root("dev", "../library")
			r.lock("")
			r.library("library", "")
			r.lock("")
			r.has("dev", "acme/widget 1.0.0 for its state")
			r.has("library", "")
		},
		"the provider stays if it is deleted together with its library": func(r *repository) {
			r.library("library", widget)
			r.root("dev", "../library")
			r.lock("")
			r.remove("library")
			r.root("dev", "")
			r.lock("")
			r.has("dev", "acme/widget 1.0.0 for its state")
		},
		"the provider of a remote module stays": func(r *repository) {
			r.publish("acme/net/aws 1.0.0 requires " + widget)
			r.root("dev", net)
			r.lock("")
			r.root("dev", "")
			r.lock("")
			r.has("dev", "acme/widget 1.0.0 for its state")
		},
		"the provider of a unit's source stays": func(r *repository) {
			r.library("library", widget)
			r.unit("dev", "../library")
			r.lock("")
			r.library("library", "")
			r.lock("")
			r.has("dev", "acme/widget 1.0.0 for its state")
		},
		"a first lock keeps what only a tracked lock file has, until --prune": func(r *repository) {
			r.publish("acme/gadget 1.0.0", "acme/gadget 1.1.0")
			r.root("legacy", widget)
			r.trackedLockFile("legacy", "acme/widget 1.1.0; acme/gadget 1.0.0")
			r.lock("")
			r.has("legacy", "acme/widget 1.1.0; acme/gadget 1.0.0 for its state")
			r.lock("--prune")
			r.hasWidgets("legacy 1.1.0")
			r.hasLockFile("legacy", "acme/widget 1.1.0")
		},
		"their upgrade of dev may have written the state, so its version stays": func(r *repository) {
			r.merge(removeFromDev(r), r.locks("--upgrade --root=//dev"))
			r.lock("")
			r.has("dev", "acme/widget 1.3.0 for its state")
			r.hasWidgets("prod 1.0.0")
		},
		"their upgrade of prod does not change the version for dev's state": func(r *repository) {
			r.merge(removeFromDev(r), r.locks("--upgrade --root=//prod"))
			r.lock("")
			r.has("dev", "acme/widget 1.0.0 for its state")
			r.hasWidgets("prod 1.3.0")
		},
		"their downgrade of dev counts like their upgrade": func(r *repository) {
			r.lock("--upgrade=acme/widget:1.1.0")
			r.merge(removeFromDev(r), r.locks("--upgrade=acme/widget:1.0.0"))
			r.lock("")
			r.has("dev", "acme/widget 1.0.0 for its state")
			r.hasWidgets("prod 1.0.0")
		},
		"their upgrade to a release that is excluded stays for the state, and is reported": func(r *repository) {
			r.merge(removeFromDev(r), r.locks("--upgrade --root=//dev"))
			r.exclude("acme/widget:1.3.0")
			r.lock("")
			r.has("dev", "acme/widget 1.3.0 for its state")
			r.warnedBy("ReviewExcluded")
			r.hasWidgets("prod 1.0.0")
		},
		"their upgrade also stays if the merge is committed without a lock": func(r *repository) {
			r.merge(removeFromDev(r), r.locks("--upgrade --root=//dev"))
			r.commit()
			r.lock("")
			r.has("dev", "acme/widget 1.3.0 for its state")
			r.hasWidgets("prod 1.0.0")
		},
		"an excluded release that only a state needs is reported": func(r *repository) {
			r.lock("--upgrade --root=//dev")
			r.root("dev", "")
			r.lock("")
			r.exclude("acme/widget:1.3.0")
			r.lock("")
			r.has("dev", "acme/widget 1.3.0 for its state")
			r.warnedBy("ReviewExcluded")
		},
	}.run(t, withWidget)
}
