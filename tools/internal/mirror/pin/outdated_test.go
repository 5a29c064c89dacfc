package pin_test

import (
	"slices"
	"testing"

	"rules_tf_mirror/tools/internal/format/tfversions"
)

// failsCheck compares the directories whose records fail a check.
func (r *repository) failsCheck(want ...string) {
	r.Helper()
	res, err := r.run(options{})
	r.must(err)
	r.expectSame("the check fails for", res.plan.OutdatedRecords(res.mirror.Book), want)
}

// editRecord changes a stored record, as an editor or a merge does.
func (r *repository) editRecord(name string, change func(*tfversions.Record)) {
	record := *r.book[name]
	record.Blocks = slices.Clone(record.Blocks)
	change(&record)
	r.book[name] = &record
}

// Each row changes one thing. The lock file has all versions, so only the records can fail the check.
func TestOutdatedRecords(t *testing.T) {
	const widget, twoCalls = "acme/widget >= 1.0", "old=acme/net/aws >= 1.0; new=acme/net/aws >= 1.1"
	stories{
		"nothing has changed":               func(r *repository) { r.failsCheck() },
		"a constraint allows the version":   func(r *repository) { r.root("dev", "acme/widget < 2.0"); r.failsCheck() },
		"a constraint excludes it":          func(r *repository) { r.root("dev", "acme/widget >= 1.1"); r.failsCheck("dev") },
		"a requirement has no block":        func(r *repository) { r.root("dev", widget+"; acme/net/aws 1.1.0"); r.failsCheck("dev") },
		"a directory has no record":         func(r *repository) { r.root("qa", widget); r.failsCheck("qa") },
		"a block is no longer required":     func(r *repository) { r.root("ahead", "acme/widget >= 1.1"); r.failsCheck("ahead") },
		"a directory is gone with its file": func(r *repository) { r.remove("dev"); r.failsCheck() },
		"a directory is gone without its section": func(r *repository) {
			r.useSections("dev")
			r.remove("dev")
			r.failsCheck()
		},
		"a shared module no longer requires anything": func(r *repository) {
			r.root("dev", widget+"; ../library")
			r.library("library", widget)
			r.lock("")
			r.library("library", "")
			r.failsCheck("library")
		},
		"a unit of a stack is gone": func(r *repository) {
			r.library("template", widget)
			r.stack("live", "../template", "db")
			r.lock("")
			r.remove("live/.terragrunt-stack/db")
			r.failsCheck("live/.terragrunt-stack/db")
		},
		"a record lacks the mark of a source that cannot be locked": func(r *repository) {
			r.lock("")
			next := r.last.next
			next.mirror.Book["dev"].IsUnlocked = true
			r.expectSame("the check fails for", next.plan.OutdatedRecords(next.mirror.Book), []string{"dev"})
		},
		"a section is of no target": func(r *repository) {
			r.editRecord("dev", func(record *tfversions.Record) {
				record.Targets = map[string]tfversions.Blocks{":gone": r.book["ahead"].Blocks.Of(record.Blocks[0].Source)}
			})
			r.failsCheck("dev")
		},
		"a section is of no unit": func(r *repository) {
			r.editRecord("dev", func(record *tfversions.Record) { record.Unit = r.book["ahead"].Blocks.Of(record.Blocks[0].Source) })
			r.failsCheck("dev")
		},
		"a target has lost its section": func(r *repository) {
			r.environments("dev", "a b")
			r.lock("")
			r.lock("--upgrade --root=//dev:a")
			r.editRecord("dev", func(record *tfversions.Record) { record.Targets = nil })
			r.failsCheck() // the record decides, so it is the target's list that is out of date
			res, err := r.run(options{})
			r.must(err)
			if !res.plan.Report.HasStaleLists() || len(res.plan.Report.ResetLists()) != 1 {
				r.Errorf("reset lists: %q", res.plan.Report.ResetLists())
			}
		},
		"a new call has two versions to choose from": func(r *repository) {
			r.root("calls", "old=acme/net/aws 1.0.0; new=acme/net/aws 1.1.0")
			r.lock("")
			r.root("calls", twoCalls)
			r.failsCheck()
			r.root("calls", twoCalls+"; third=acme/net/aws >= 1.0")
			r.failsCheck("calls")
		},
	}.run(t, func(r *repository) {
		r.publish("acme/widget 1.0.0", "acme/net/aws 1.0.0", "acme/net/aws 1.1.0")
		r.root("dev", widget)
		r.lock("")
		r.publish("acme/widget 1.1.0")
		r.root("ahead", "acme/widget >= 1.1; acme/net/aws 1.1.0")
		r.lockAndCommit("")
	})
}
