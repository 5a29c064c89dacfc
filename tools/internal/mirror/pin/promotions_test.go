package pin_test

import "testing"

const promote = "--upgrade --root=//prod --like=//dev"

func TestPromotions(t *testing.T) {
	stories{
		"prod gets the providers and modules of dev": func(r *repository) {
			r.lock(promote)
			r.has("prod", both("1.1.0"))
			r.notTaken()
		},
		"a promotion of one source leaves the other": func(r *repository) {
			r.lock("--upgrade=acme/widget --root=//prod --like=//dev")
			r.has("prod", "acme/widget 1.1.0; acme/net/aws 1.0.0")
		},
		"a promotion does not downgrade prod": func(r *repository) {
			r.lock("--upgrade=acme/widget --root=//prod")
			r.lock(promote)
			r.has("prod", "acme/widget 1.2.0; acme/net/aws 1.1.0")
			r.notTaken("prod: acme/widget 1.1.0")
		},
		"a constraint of prod keeps its version": func(r *repository) {
			r.root("prod", "acme/widget ~> 1.0.0; "+net)
			r.lock(promote)
			r.has("prod", "acme/widget 1.0.0; acme/net/aws 1.1.0")
			r.notTaken("prod: acme/widget 1.1.0")
		},
		"a source that dev does not use stays": func(r *repository) {
			r.root("dev", widget)
			r.lock("")
			r.lock(promote)
			r.has("prod", "acme/widget 1.1.0; acme/net/aws 1.0.0")
			r.notTaken("prod: acme/net/aws")
		},
		"of several counterparts, the oldest version counts": func(r *repository) {
			r.root("qa", widgetAndNet)
			r.lock("--upgrade --root=//qa")
			r.lock(promote + " --like=//qa")
			r.has("prod", both("1.1.0"))
			r.notTaken("prod: acme/widget 1.2.0", "prod: acme/net/aws 1.2.0")
		},
		"an edit of prod that needs an untested version is refused": func(r *repository) {
			r.root("prod", "acme/widget >= 1.2; "+net)
			r.refuses(promote, errCheckPromotion)
		},
		"a counterpart that is not up to date is refused": func(r *repository) {
			r.root("dev", "acme/widget >= 1.2; "+net)
			r.refuses(promote, errCheckPromotion)
		},
		"a directory cannot be its own counterpart": func(r *repository) {
			r.refuses("--upgrade --root=//dev --like=//...", errCheckPromotion)
		},
		"a module that would force an untested provider on prod is held back": func(r *repository) {
			r.publish("acme/net/aws 1.3.0 requires acme/widget >= 1.1")
			r.lock("--upgrade=acme/net/aws --root=//dev")
			r.root("prod", "acme/widget ~> 1.0, != 1.1.0; "+net)
			r.lock("")
			r.lock(promote)
			r.has("prod", both("1.0.0"))
			r.notTaken("prod: acme/net/aws 1.3.0", "prod: acme/widget 1.1.0")
		},
	}.run(t, withDevAhead)
}

func TestPromotionsOfNewRequirements(t *testing.T) {
	stories{
		"an edit that needs an untested version can be locked by itself, and the promotion then moves the rest": func(r *repository) {
			r.root("prod", "acme/widget >= 1.2; "+net)
			r.lock("")
			r.lock(promote)
			r.has("prod", "acme/widget 1.2.0; acme/net/aws 1.1.0")
		},
		"a provider that the promoted module brings gets dev's version, although it is not named": func(r *repository) {
			r.publish("acme/gadget 1.0.0")
			r.root("sandbox", "acme/gadget ~> 1.0")
			r.lock("")
			r.publish("acme/gadget 1.1.0", "acme/net/aws 1.3.0 requires acme/gadget ~> 1.0")
			r.lockAndCommit("--upgrade --root=//dev")
			r.publish("acme/gadget 1.2.0")
			r.lock("--upgrade=acme/net/aws --root=//prod --like=//dev")
			r.has("prod", "acme/widget 1.0.0; acme/net/aws 1.3.0; acme/gadget 1.1.0")
			r.has("sandbox", "acme/gadget 1.0.0")
		},
		"so does a module that the promoted module calls": func(r *repository) {
			r.publish("acme/subnet/aws 1.0.0")
			r.root("sandbox", "acme/subnet/aws ~> 1.0")
			r.lock("")
			r.publish("acme/subnet/aws 1.1.0", "acme/net/aws 1.3.0 requires acme/subnet/aws ~> 1.0")
			r.lockAndCommit("--upgrade --root=//dev")
			r.publish("acme/subnet/aws 1.2.0")
			r.lock("--upgrade=acme/net/aws --root=//prod --like=//dev")
			r.has("prod", "acme/widget 1.0.0; acme/net/aws 1.3.0; acme/subnet/aws 1.1.0")
			r.has("sandbox", "acme/subnet/aws 1.0.0")
		},
		"a new directory gets dev's versions, although the entries for its constraints have newer ones": func(r *repository) {
			r.lock("--upgrade --root=//prod")
			r.root("qa", widgetAndNet)
			r.lock("--upgrade --root=//qa --like=//dev")
			r.has("qa", both("1.1.0"))
			r.has("prod", both("1.2.0"))
		},
		"a new requirement of a directory gets dev's version too, but a newer version that it has stays": func(r *repository) {
			r.root("qa", net)
			r.lock("--upgrade --root=//prod --root=//qa")
			r.root("qa", widgetAndNet)
			r.lock("--upgrade --root=//qa --like=//dev")
			r.has("qa", "acme/widget 1.1.0; acme/net/aws 1.2.0")
			r.has("prod", both("1.2.0"))
		},
		"a constraint that moves a source which is not named takes dev's version, and not the newest locked one": func(r *repository) {
			r.root("sandbox", widget)
			r.lock("--upgrade --root=//sandbox")
			r.root("prod", "acme/widget >= 1.1; "+net)
			r.lock("--upgrade=acme/net/aws --root=//prod --like=//dev")
			r.has("prod", both("1.1.0"))
			r.hasWidgets("sandbox 1.2.0")
		},
		"a new call that would downgrade a provider of prod is refused": func(r *repository) {
			r.publish("acme/dns/aws 1.0.0")
			r.root("dev", "acme/dns/aws ~> 1.0")
			r.root("sandbox", "acme/dns/aws ~> 1.0")
			r.lock("--upgrade=acme/widget --root=//prod")
			r.publish("acme/dns/aws 1.1.0 requires acme/widget < 1.2")
			r.lock("--upgrade=acme/dns/aws --root=//dev")
			r.root("prod", widget+"; acme/dns/aws ~> 1.0")
			r.refuses(promote, errCheckPromotion)
			r.refuses("--upgrade=acme/widget --root=//prod --like=//dev", errCheckPromotion)
		},
		"a directory outside --root keeps the old version, which a new directory then gets": func(r *repository) {
			r.library("unused", widget)
			r.lock("")
			r.lock(promote)
			r.root("new", widget)
			r.lock("")
			r.hasWidgets("new 1.0.0")
		},
		"after a promotion everywhere, a new directory gets the promoted version": func(r *repository) {
			r.library("unused", widget)
			r.lock("")
			r.lock("--upgrade --root=//... --like=//dev")
			r.root("new", widget)
			r.lock("")
			r.hasWidgets("new 1.1.0")
		},
	}.run(t, withDevAhead)
}

func TestPromotionsThroughALibrary(t *testing.T) {
	stories{
		"a new caller gets the versions of dev, and not those of the library's other caller": func(r *repository) {
			r.lockAndCommit("--upgrade --root=//prod")
			r.root("new", "../library")
			r.lock("--upgrade --root=//new --like=//dev")
			r.has("new", both("1.1.0"))
			r.has("prod", both("1.2.0"))
			r.notTaken()
		},
		"the calls of two libraries are told apart, although they have one name": func(r *repository) {
			r.library("legacy", "acme/net/aws 1.0.0")
			r.root("dev", "../library; ../legacy")
			r.root("live/eu", "../../library; ../../legacy")
			r.lock("")
			r.lock("--upgrade --root=//live/eu --like=//dev")
			r.hasCall("live/eu", "library.net", "1.1.0")
			r.hasCall("live/eu", "legacy.net", "1.0.0")
			r.notTaken()
		},
		"a renamed call is not downgraded": func(r *repository) {
			r.lock("--upgrade")
			r.lock("--upgrade=acme/net/aws:1.1.0 --root=//dev")
			r.root("prod", "renamed=../library")
			r.lockAndCommit("")
			r.lock(promote)
			r.has("prod", both("1.2.0"))
			r.notTaken("prod: acme/net/aws 1.1.0")
		},
	}.run(t, withDevAheadInALibrary)
}

func TestPromotionsFollowTheClosestPath(t *testing.T) {
	table := stories{}
	for _, c := range []struct{ prod, twin, lagging string }{
		{"app/prod", "app/dev", "db/dev"},
		{"prod/eu/app", "dev/eu/app", "dev/us/app"},
		{"prod/eu/app", "dev/us/app", "dev/us/db"},
		{"app/prod/eu", "app/dev", "db/dev"},
		{"app/prod-eu", "app/dev-eu", "app/dev-us"},
		{"shop-prod/dns", "shop-dev/dns", "blog-dev/dns"},
		{"app_prod", "app_dev", "app_db_dev"},
	} {
		table[c.prod+" follows "+c.twin] = func(r *repository) {
			r.publish("acme/widget 1.0.0", "acme/widget 1.1.0", "acme/widget 1.2.0", "acme/widget 1.3.0")
			for dir, version := range map[string]string{c.prod: "1.0.0", c.lagging: "1.1.0", c.twin: "1.2.0"} {
				r.root(dir, widget)
				r.untrackedLockFile(dir, "acme/widget "+version)
			}
			r.lock("")
			r.lock("--upgrade --root=//... --like=//" + c.twin + " --like=//" + c.lagging)
			r.hasWidgets(c.prod + " 1.2.0; " + c.lagging + " 1.1.0")
			r.notTaken()
		}
	}
	table["app/prod/eu gets nothing newer than app/dev/us has"] = func(r *repository) {
		r.publish("acme/widget 1.0.0", "acme/widget 1.1.0", "acme/widget 1.2.0")
		for dir, version := range map[string]string{"app/prod/eu": "1.0.0", "app/dev/us": "1.1.0", "db/dev/eu": "1.2.0"} {
			r.root(dir, widget)
			r.untrackedLockFile(dir, "acme/widget "+version)
		}
		r.lock("")
		r.lock("--upgrade --root=//app/prod/eu --like=//app/dev/us --like=//db/dev/eu")
		r.hasWidgets("app/prod/eu 1.1.0")
		r.notTaken("app/prod/eu: acme/widget 1.2.0")

		r.root("app/prod/eu", "acme/widget 1.1.0")
		r.lock("--upgrade --root=//app/prod/eu --like=//app/dev/us --like=//db/dev/eu")
		r.notTaken("app/prod/eu: acme/widget 1.2.0")
		r.expectSame("the lines to edit", r.last.notTaken[0].Places, nil)
	}
	table.run(t)
}
