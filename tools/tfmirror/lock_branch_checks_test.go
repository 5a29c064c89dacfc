package main

import (
	"net/http"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
	"rules_tf_mirror/tools/internal/mirror/resolution"
)

// These tests give the check a commit of a branch that no run of the lock target has selected.

// forgePin pins prod to a commit as a pull request could, with the genuine lock file entries of that commit.
func (w *branchTeam) forgePin(commit string) {
	record, pinned := w.recordOf(commit), module.AtCommit(w.source, commit)
	w.editFacts(func(facts fact.Facts) { w.setPackage(facts, pinned, record) })
	w.replace("providers.json", "\n]", `,{"package": "`+pinned+`"}]`)
	w.replace("prod/"+tfversions.FileName, w.locked().Commit, commit)
}

func TestCheckOfAForgedBranchPin(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		code   int
		commit func(w *branchTeam) string
	}{
		"later commit of the branch": {0, func(w *branchTeam) string {
			defer w.advance("tip")
			return w.advance("later")
		}},
		"commit of a fork": {codeRefused, func(w *branchTeam) string {
			defer w.repository.Reset(w.locked().Commit)
			return w.advance("fork")
		}},
		"commit that the base has locked for another branch": {codeRefused, func(w *branchTeam) string {
			unreviewed := w.advance("unreviewed")
			w.repository.Branch("work", unreviewed).Reset(w.locked().Commit)
			w.callRef("trial", "work")
			w.callRef("exact", unreviewed)
			w.lock(0)
			w.commit()
			return unreviewed
		}},
		"commit hidden in a merge": {codeRefused, func(w *branchTeam) string {
			hidden := w.advance("hidden")
			w.repository.Merge(w.locked().Commit, w.advance("reverted"))
			return hidden
		}},
		"older commit": {codeDifference, func(w *branchTeam) string { return w.first }},
	} {
		t.Run(name, func(t *testing.T) {
			w := newBranchTeam(t, "dev")
			w.forgePin(c.commit(w))
			w.gate(c.code)
		})
	}
}

func TestCheckOfAPinWithTheFilesOfAnotherCommit(t *testing.T) {
	w := newBranchTeam(t, "dev")
	genuine := w.advance("genuine")
	fork := w.recordOf(w.advance("fork"))
	w.repository.Reset(genuine)
	w.forgePin(genuine)
	w.editFacts(func(facts fact.Facts) { w.setPackage(facts, module.AtCommit(w.source, genuine), fork) })
	w.gate(codeDifference)
}

// Both commits are in the base, so no lock file entry is new.
func TestCheckOfADroppedBranchPin(t *testing.T) {
	testtools.Long(t)
	w := newBranchTeam(t, "dev", "qa")
	old, tried := w.locked().Commit, w.advance("tried")
	w.lock(0, "--upgrade="+w.source, "--root=//qa")
	before := w.stored()
	w.lock(0, "--upgrade="+w.source, "--root=//dev")
	w.commit()
	w.restore(before)
	w.expectCommitChange(w.gate(codeDifference, "--json"), resolution.Downgraded, tried, old)
	w.reg.Host("github.com").Fail(registry.EndpointGit, registry.Fault{Status: http.StatusForbidden})
	w.gate(codeNetwork)
}

func TestSourceCannotNameALockedCommit(t *testing.T) {
	t.Parallel()
	for name, call := range map[string]func(w *branchTeam, source string) string{
		"own call": func(_ *branchTeam, source string) string { return moduletest.Call("other", source, "") },
		"call in a remote module": func(w *branchTeam, source string) string {
			w.publish("net", "1.0.0", moduletest.Call("shared", source, ""))
			return moduletest.Call("net", sourceNamed("net"), "1.0.0")
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newBranchTeam(t, "dev")
			w.write("prod/other.tf", call(w, module.AtCommit(w.source, w.first)))
			w.expectMentions(w.lock(codeInput), map[string]int{"argument locked_commit is reserved": 1})
			w.remove("prod/other.tf")
			w.lock(0)
			w.expectCommits("dev:old prod:old")
		})
	}
}
