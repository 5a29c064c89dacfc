package main

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
)

// These tests are about directories that begin to follow a branch whose commit is already locked for prod.

const (
	mayUndo     = "the plan may undo"
	mayBeBehind = "keeps its locked commit"
)

// newMergedTeam has locked main for prod. Since then, a change has been merged, which the branch work and the tag v2.0.0 also have.
func newMergedTeam(t *testing.T, mainRef string) (w *gitTeam, merged string) {
	w = newGitTeam(t)
	w.incremental = true
	w.serveUnits = true
	w.adopt(mainRef)
	merged = w.push("merged")
	w.repository.Branch("work", merged)
	w.repository.Tag("v2.0.0", merged)
	return w, merged
}

func sourceAt(ref string) string { return sharedRepository + "?ref=" + ref }

func (w *gitTeam) callRef(dir, ref string) {
	w.write(dir+"/main.tf", moduletest.Call("shared", sourceAt(ref), "")+localBackend)
}

// gitRequests returns the number of requests that the Git host gets during some steps.
func (w *gitTeam) gitRequests(steps func()) int {
	before := w.reg.Count(registry.Filter{Host: "github.com"})
	steps()
	return w.reg.Count(registry.Filter{Host: "github.com"}) - before
}

func TestLeavingARefForALockedBranchWarns(t *testing.T) {
	t.Parallel()
	rootModule := func(w *gitTeam, ref string) { w.callRef("dev", ref) }
	for name, c := range map[string]struct {
		from, to, dirs string
		follow         func(w *gitTeam, ref string)
	}{
		"root module":    {"work", "main", "dev", rootModule},
		"tag":            {"v2.0.0", "main", "dev", rootModule},
		"shallow source": {"work", "main&depth=1", "dev", rootModule},
		"unit": {"work", "main", "dev", func(w *gitTeam, ref string) {
			w.write("dev/terragrunt.hcl", deploys(sourceAt(ref)))
		}},
		"shared module": {"work", "main", "dev, library", func(w *gitTeam, ref string) {
			w.write("library/main.tf", moduletest.Call("shared", sourceAt(ref), ""))
			w.write("dev/main.tf", callLibrary+localBackend)
		}},
		"call replaced with a shared module": {"work", "main", "dev", func(w *gitTeam, ref string) {
			w.write("prod/main.tf", callLibrary+localBackend)
			w.write("library/main.tf", moduletest.Call("shared", sourceAt("main"), ""))
			if w.callRef("dev", ref); ref == "main" {
				w.write("dev/main.tf", callLibrary+localBackend)
			}
		}},
		"beside a call that already follows the branch": {"work", "main", "dev", func(w *gitTeam, ref string) {
			w.callRef("dev", ref)
			w.write("dev/other.tf", moduletest.Call("other", sourceAt("main"), ""))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			w, merged := newMergedTeam(t, c.to)
			c.follow(w, c.from)
			w.expectMentions(w.lock(0), map[string]int{mayUndo: 0})
			w.commit()

			c.follow(w, c.to)
			want := map[string]int{c.dirs + ": " + mayUndo + " changes that ref=" + c.from + " had": 1, "prod), run": 1, mayBeBehind: 0}
			said := w.lock(0)
			w.expectMentions(said, want)
			w.expectSame("commit", w.first, w.locked().Commit)

			summary := filepath.Join(t.TempDir(), "summary.md")
			w.expectSame("requests of the check", 0, w.gitRequests(func() { w.expectMentions(w.gate(0, "--summary="+summary), want) }))
			text, err := os.ReadFile(summary)
			w.must(err)
			w.expectMentions(string(text), want)

			w.takeAdvice(said)
			w.expectSame("commit after the advice", merged, w.locked().Commit)
			w.expectMentions(w.gate(0), map[string]int{mayUndo: 0})
		})
	}
}

// Nothing else says whether a new directory continues a deleted one.
func TestRenamedDirectoryIsWarnedOfALockedBranchOnlyWithMoved(t *testing.T) {
	w, _ := newMergedTeam(t, "main")
	w.callRef("dev", "work")
	w.lock(0)
	w.commit()
	w.remove("dev")
	w.callRef("development", "main")
	w.expectMentions(w.lock(0, "--dry-run"), map[string]int{mayUndo: 0, mayBeBehind: 1})
	const moved = "--moved=dev=development"
	w.expectMentions(w.lock(0, moved)+w.gate(0, moved), map[string]int{"development: " + mayUndo: 2})
}

func TestUpgradeOfAJoinedBranchIsReportedFromTheFormerRef(t *testing.T) {
	w, merged := newMergedTeam(t, "main")
	w.callRef("dev", "work")
	w.lock(0)
	w.commit()
	w.callRef("dev", "main")
	w.takeAdvice(w.lock(0))
	w.expectMentions(w.gate(0), map[string]int{
		"dev: " + sharedRepository + ": work → main (" + merged[:12] + ")": 1, "removed": 0,
		"prod: " + sourceAt("main") + ": " + w.first[:12] + " → " + merged[:12]: 1, "dev, prod": 0,
	})
}

func TestDeletedCallBesideAnUpgradedBranchIsReportedAsRemoved(t *testing.T) {
	w, merged := newMergedTeam(t, "main")
	w.write("prod/trial.tf", moduletest.Call("trial", sourceAt("work"), ""))
	w.lock(0)
	w.commit()
	w.remove("prod/trial.tf")
	w.expectMentions(w.lock(0, "--upgrade"), map[string]int{"removed": 1, w.first[:12] + " → " + merged[:12]: 1, "work → main": 0})
}

func TestCommitAsRefChangesOnlyOneCaller(t *testing.T) {
	w, merged := newMergedTeam(t, "main")
	w.callRef("dev", "work")
	w.lock(0)
	w.commit()
	w.callRef("dev", "main")
	w.expectMentions(w.lock(0), map[string]int{mayUndo: 1, merged: 1})
	w.callRef("dev", merged)
	w.expectMentions(w.lock(0)+w.gate(0), map[string]int{mayUndo: 0, mayBeBehind: 0})
	w.expectSame("commit of prod", w.first, w.locked().Commit)
}

func TestSyncWarnsOfALockedBranch(t *testing.T) {
	w, _ := newMergedTeam(t, "main")
	w.callRef("dev", "work")
	w.sync(0)
	w.commit()
	w.callRef("dev", "main")
	w.expectMentions(w.sync(0), map[string]int{"dev: " + mayUndo: 1})
}

func TestLockingAsksWhetherAJoinedBranchIsAtItsTip(t *testing.T) {
	w, _ := newMergedTeam(t, "main")
	w.repository.Branch("trial", w.repository.Commit(registry.Files{"main.tf": "# trial"}))
	w.repository.Branch("main", w.first)
	w.callRef("dev", "trial")
	w.callRef("qa", "trial")
	w.lock(0)
	w.commit()

	w.callRef("dev", "main")
	silent := func() { w.expectMentions(w.lock(0, "--dry-run"), map[string]int{mayUndo: 0, mayBeBehind: 0}) }
	forOneCaller := w.gitRequests(silent)
	w.callRef("qa", "main")
	w.callRef("new", "main")
	w.expectSame("requests for three callers", forOneCaller, w.gitRequests(silent))

	w.reg.Host("github.com").Fail(registry.EndpointGit, registry.Fault{Status: http.StatusForbidden})
	w.expectMentions(w.lock(0), map[string]int{"dev, qa: " + mayUndo: 1, "new: " + sourceAt("main") + " " + mayBeBehind: 1})
}

func TestNewCallerOfALockedBranchGetsANote(t *testing.T) {
	w, merged := newMergedTeam(t, "main")
	w.callRef("dev", "main")
	w.expectMentions(w.lock(0, "--dry-run", "--json"), map[string]int{`"locked_ref"`: 1})
	said := w.lock(0)
	w.expectMentions(said, map[string]int{"dev: " + sourceAt("main") + " " + mayBeBehind + " " + w.first[:12]: 1, mayUndo: 0})
	w.expectMentions(w.lock(0)+w.gate(0), map[string]int{mayUndo: 0, mayBeBehind: 0})
	w.takeAdvice(said)
	w.expectSame("commit", merged, w.locked().Commit)
}

func TestNewCallBesideARaisedTagOfAnotherModuleGetsOnlyANote(t *testing.T) {
	w, _ := newMergedTeam(t, "main")
	w.repository.Tag("v3.0.0", w.push("merged"))
	tagged := func(tag string) string { return moduletest.Call("tagged", sharedRepository+"//merged?ref="+tag, "") }
	w.write("dev/tagged.tf", tagged("v2.0.0"))
	w.lock(0)
	w.commit()
	w.write("dev/tagged.tf", tagged("v3.0.0"))
	w.callRef("dev", "main")
	w.expectMentions(w.lock(0)+w.gate(0), map[string]int{mayUndo: 0, mayBeBehind: 1})
}

func TestDirectoryWithAWarningGetsNoNoteAboutTheSameBranch(t *testing.T) {
	w, _ := newMergedTeam(t, "main")
	w.callRef("dev", "work")
	w.lock(0)
	w.commit()
	w.callRef("dev", "main")
	w.write("dev/other.tf", moduletest.Call("other", sharedRepository+"//first?ref=main", ""))
	w.expectMentions(w.lock(0), map[string]int{mayUndo: 1, mayBeBehind: 0})
}

func TestEditsThatJoinNoBranchPrintNothing(t *testing.T) {
	t.Parallel()
	for name, edit := range map[string]func(*gitTeam){
		"renamed directory": func(w *gitTeam) { w.git("mv", "prod", "production") },
		"renamed parent of both refs": func(w *gitTeam) {
			w.write("live/README.md", "")
			w.git("mv", "prod", "dev", "live")
		},
		"renamed block": func(w *gitTeam) { w.replace("prod/main.tf", `module "shared"`, `module "renamed"`) },
		"upgraded in the same run": func(w *gitTeam) {
			w.callRef("dev", "main")
			w.expectMentions(w.lock(0, "--upgrade"), map[string]int{mayUndo: 0, mayBeBehind: 0})
		},
		"promoted tag": func(w *gitTeam) { // prod is meant to get the commit that dev has tried
			w.callRef("dev", "v1")
			w.lock(0)
			w.commit()
			w.repository.Tag("v1", w.push("later"))
			w.callRef("qa", "v1")
		},
	} {
		t.Run(name, func(t *testing.T) {
			w, _ := newMergedTeam(t, "main")
			w.callRef("dev", "work")
			w.callRef("qa", "work")
			w.lock(0)
			w.commit()
			edit(w)
			w.expectMentions(w.lock(0)+w.gate(0), map[string]int{mayUndo: 0, mayBeBehind: 0})
		})
	}
}
