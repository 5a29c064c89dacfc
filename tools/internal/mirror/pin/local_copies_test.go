package pin_test

import (
	"testing"

	"rules_tf_mirror/tools/internal/format/tfversions"
)

func TestLocalCopiesOfABranch(t *testing.T) {
	const a, b = "a=" + mainBranch, "; b=" + mainBranch
	edit := func(calls, commit string) func(*repository) {
		return func(r *repository) {
			r.root("dev", calls)
			if commit == "old" {
				r.failsCheck()
			}
			r.lock("")
			r.has("dev", mainBranch+" "+commit)
		}
	}
	stories{
		"one of two calls returns":             edit(a+b, "merged"),
		"it returns beside a new local call":   edit(a+b+"; c=../copy", "merged"),
		"it returns, and the other is deleted": edit(a, "merged"),
		"a local call is added":                edit("a=../copy; c=../copy"+b, "old"),
		"a local call is renamed":              edit("c=../copy"+b, "old"),
		"a local call is deleted":              edit("b="+mainBranch+"; c="+mainBranch, "old"),
		"a call of the branch is renamed":      edit("a=../copy; c="+mainBranch, "old"),
		"a call of the branch is copied":       edit("a=../copy; c="+mainBranch+b, "old"),
		"two blocks swap their names":          edit(a+"; b=../copy", "old"),
		"the record names no call": func(r *repository) {
			r.editRecord("dev", func(record *tfversions.Record) { record.Blocks[0].Calls, record.Blocks[0].LocalCalls = nil, nil })
			r.failsCheck()
		},
	}.run(t, func(r *repository) {
		r.push(mainBranch, "old")
		r.library("copy", "")
		r.root("dev", a+b)
		r.lockAndCommit("")
		r.root("dev", "a=../copy"+b)
		r.lockAndCommit("")
		r.push(mainBranch, "merged")
	})
}

func TestUnitsAndTheCommitsThatTheyHad(t *testing.T) {
	const tag, db, web = "shared.git?ref=v1.0.0", "live/.terragrunt-stack/db", "live/.terragrunt-stack/web"
	stories{
		"a restored unit gets the tip, and moves no other": func(r *repository) {
			r.library("template", "a="+mainBranch+"; b="+tag)
			r.stack("live", "../template", "db", "web")
			r.lockAndCommit("")
			r.remove(db)
			r.lockAndCommit("")
			r.push(mainBranch, "new")
			r.stack("live", "../template", "db", "web")
			r.lock("")
			r.has(db, mainBranch+" new; "+tag+" old")
			r.has(web, mainBranch+" old; "+tag+" old")
		},
		"one with a remote template follows its stack": func(r *repository) {
			r.stack("live", mainBranch, "db", "web")
			r.generate(db, "b="+tag)
			r.lockAndCommit("")
			r.remove(db)
			r.lockAndCommit("")
			r.push(mainBranch, "new")
			r.stack("live", mainBranch, "db", "web")
			r.generate(db, "b="+tag)
			r.lock("")
			r.has(web, mainBranch+" old")
		},
		"one of two calls in a local source returns from a local copy": func(r *repository) {
			r.library("copy", "")
			r.library("app", "a=../copy; b="+mainBranch)
			r.unit("dev", "../app")
			r.lockAndCommit("")
			r.push(mainBranch, "new")
			r.library("app", "a="+mainBranch+"; b="+mainBranch)
			r.lock("")
			r.has("dev", mainBranch+" new")
		},
		"a source returns from a local copy that calls the branch": func(r *repository) {
			r.library("copy", mainBranch)
			r.unit("dev", "../copy")
			r.lockAndCommit("")
			r.push(mainBranch, "new")
			r.unit("dev", mainBranch)
			r.lock("")
			r.has("dev", mainBranch+" new")
		},
	}.run(t, func(r *repository) {
		r.push(mainBranch, "old")
		r.tag(tag, "old")
	})
}
