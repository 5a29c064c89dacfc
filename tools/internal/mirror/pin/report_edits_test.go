package pin_test

import "testing"

// In these rows, prod calls one module twice, and an edit concerns only one of the calls.

func TestReportOfOneEditedCall(t *testing.T) {
	const (
		loose, old, newer = "acme/net/aws ~> 1.0", "acme/net/aws 1.0.0", "acme/net/aws 1.1.0"
		forced            = "prod: downgraded acme/net/aws 1.1.0 1.0.0 (constraint)"
	)
	edit := func(r *repository, before, after string, want ...string) {
		r.Helper()
		r.root("prod", before)
		r.lockAndCommit("")
		r.root("prod", after)
		r.lock("")
		r.reports(want...)
		r.checkReports(want...)
		r.lock("")
		r.reports()
	}
	const appRises = "prod: upgraded acme/app/aws 1.0.0 2.0.0 (constraint)"
	editApp := func(r *repository, beside, before, after string, want ...string) {
		r.Helper()
		r.publish("acme/app/aws 1.0.0 requires "+before, "acme/app/aws 2.0.0 requires "+after)
		edit(r, beside+"; acme/app/aws 1.0.0", beside+"; acme/app/aws 2.0.0", append(want, appRises)...)
	}
	stories{
		"a call leaves the common version": func(r *repository) { edit(r, "a="+loose+"; b="+loose, "a="+old+"; b="+loose, forced) },
		"a call joins the other":           func(r *repository) { edit(r, "a="+newer+"; b="+old, "a="+old+"; b="+old, forced) },
		"a new call replaces nothing":      func(r *repository) { edit(r, "b="+loose, "a="+old+"; b="+loose, "prod: added "+old) },
		"a renamed call changes nothing":   func(r *repository) { edit(r, "a="+newer+"; b="+old, "c="+newer+"; b="+old) },
		"a copied call changes nothing":    func(r *repository) { edit(r, "a="+newer+"; b="+old, "a="+newer+"; b="+old+"; c="+old) },
		"a deleted call is removed":        func(r *repository) { edit(r, "a="+newer+"; b="+old, "b="+old, "prod: removed "+newer) },

		"a nested call leaves the common version": func(r *repository) { editApp(r, loose, loose, old, forced) },
		"a nested call joins the other":           func(r *repository) { editApp(r, old, newer, old, forced) },
		"a new nested call replaces nothing": func(r *repository) {
			r.publish("acme/app/aws 1.0.0", "acme/app/aws 2.0.0 requires "+old)
			edit(r, loose+"; acme/app/aws 1.0.0", loose+"; acme/app/aws 2.0.0", appRises, "prod: added "+old)
		},
		"a nested call gets the constraint of another, which forces no downgrade": func(r *repository) {
			r.publish("acme/app/aws 1.0.0 requires "+newer, "acme/app/aws 2.0.0 requires "+loose, "acme/dns/aws 1.0.0 requires "+loose)
			r.root("prod", "acme/dns/aws 1.0.0; acme/app/aws 1.0.0")
			r.lock("")
			r.lockAndCommit("--upgrade=acme/net/aws:1.0.0 --root=//prod")
			r.root("prod", "acme/dns/aws 1.0.0; acme/app/aws 2.0.0")
			r.lock("")
			r.reports(appRises, forced)
			r.checkReports(appRises, "prod: downgraded acme/net/aws 1.1.0 1.0.0 (downgrade)")
		},
	}.run(t, func(r *repository) { r.publish(old, newer) })
}

// A change of a ref is a removal and an addition, which the text of the report joins.
func TestReportOfOneEditedRef(t *testing.T) {
	const v1, v2 = "shared.git?ref=v1.0.0", "shared.git?ref=v2.0.0"
	edit := func(r *repository, before, after string, want ...string) {
		r.Helper()
		r.root("prod", before)
		r.lockAndCommit("")
		r.root("prod", after)
		r.lock("")
		r.reports(want...)
		r.checkReports(want...)
		r.lock("")
		r.reports()
	}
	const removed, added = "prod: removed " + v2 + " second", "prod: added " + v1 + " first"
	stories{
		"a call leaves the common ref": func(r *repository) { edit(r, "a="+v2+"; b="+v2, "a="+v1+"; b="+v2, removed, added) },
		"a call joins the other":       func(r *repository) { edit(r, "a="+v2+"; b="+v1, "a="+v1+"; b="+v1, removed, added) },
		"a new call replaces nothing":  func(r *repository) { edit(r, "b="+v2, "a="+v1+"; b="+v2, added) },
		"a deleted call is removed":    func(r *repository) { edit(r, "a="+v2+"; b="+v1, "b="+v1, removed) },
	}.run(t, func(r *repository) {
		r.push(mainBranch, "first")
		r.push(mainBranch, "second")
		r.tag(v1, "first")
		r.tag(v2, "second")
	})
}
