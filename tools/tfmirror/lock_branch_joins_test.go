package main

import (
	"net/http"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
)

// These tests edit the calls of a directory. It gets the tip of a branch only if a call starts to follow that branch.

// A versions file may keep the former names of calls, so those alone are no sign of an edited ref.
func TestSwappedBlocksJoinNoBranch(t *testing.T) {
	w := newBranchTeam(t)
	w.write("prod/tagged.tf", moduletest.Call("tagged", sourceAt("v1.0.0"), ""))
	w.lock(0)
	w.commit()
	w.advance("later")
	w.replace("prod/tagged.tf", `module "tagged"`, `module "shared"`)
	w.replace("prod/main.tf", `module "shared"`, `module "tagged"`)
	w.gate(0)
}

func TestLeavingARefForALockedBranchSelectsItsTip(t *testing.T) {
	testtools.Long(t)
	t.Parallel()
	rootModule := func(w *branchTeam, ref string) { w.callRef("dev", ref) }
	for name, c := range map[string]struct {
		from, want string
		follow     func(w *branchTeam, ref string)
	}{
		"root module": {"work", "dev:merged prod:old", rootModule},
		"tag":         {"v2.0.0", "dev:merged prod:old", rootModule},
		"renamed block": {"work", "dev:merged prod:old", func(w *branchTeam, ref string) {
			w.write("dev/main.tf", moduletest.Call(ref, sourceAt(ref), "")+localBackend)
		}},
		"unit": {"work", "dev:merged prod:old", func(w *branchTeam, ref string) {
			w.write("dev/terragrunt.hcl", deploys(sourceAt(ref)))
		}},
		"directory that only the tip has": {"work", "dev:merged prod:old", func(w *branchTeam, ref string) {
			w.write("dev/main.tf", moduletest.Call("shared", sharedRepository+"//merged?ref="+ref, "")+localBackend)
		}},
		"shared module": {"work", "dev:merged library:merged prod:old", func(w *branchTeam, ref string) {
			w.write("library/main.tf", moduletest.Call("shared", sourceAt(ref), ""))
			w.write("dev/main.tf", callLibrary+localBackend)
		}},
		"call replaced with a shared module": {"work", "dev:merged library:old prod:old", func(w *branchTeam, ref string) {
			w.write("prod/main.tf", callLibrary+localBackend)
			w.write("library/main.tf", moduletest.Call("shared", sourceAt("main"), ""))
			if w.callRef("dev", ref); ref == "main" {
				w.write("dev/main.tf", callLibrary+localBackend)
			}
		}},
		"beside a call that already follows the branch": {"work", "dev:merged prod:old", func(w *branchTeam, ref string) {
			w.callRef("dev", ref)
			w.write("dev/other.tf", moduletest.Call("other", sourceAt("main"), ""))
		}},
		"registry module": {"work", "dev:merged prod:old", func(w *branchTeam, ref string) {
			if w.callRef("dev", ref); ref != "main" {
				w.publish("net", "1.0.0")
				w.root("dev", "net", "1.0.0")
			}
		}},
		"call in a remote module": {"work", "dev:merged prod:old", func(w *branchTeam, ref string) {
			version := map[string]string{"work": "1.0.0", "main": "1.1.0"}[ref]
			w.publish("net", version, moduletest.Call("shared", sourceAt(ref), ""))
			w.root("dev", "net", version)
			w.write("dev/versions.tf", w.read("dev/main.tf"))
			w.remove("dev/main.tf") // the mirror of these tests lacks the archives of registry modules
		}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newBranchTeam(t)
			merged := w.advance("merged")
			w.repository.Branch("work", merged).Tag("v2.0.0", merged)
			c.follow(w, c.from)
			w.lock(0)
			w.commit()

			c.follow(w, "main")
			w.gate(codeDifference)
			w.expectMentions(w.lock(0), map[string]int{"locked_commit": 0})
			w.advance("later")
			w.lock(0)
			w.expectCommits(c.want)
			w.gate(0)
		})
	}
}

func TestJoinedBranchIsReportedFromTheFormerRef(t *testing.T) {
	w := newBranchTeam(t)
	merged := w.advance("merged")
	w.repository.Branch("work", merged)
	w.callRef("dev", "work")
	w.lock(0)
	w.commit()
	w.callRef("dev", "main")
	want := map[string]int{"dev: " + sharedRepository + ": work → main (" + merged[:12] + ")": 1, "removed": 0, "prod": 0}
	w.expectMentions(w.lock(0), want)
	w.expectMentions(w.gate(0), want)
}

// If the run recorded the shared commit, no later run could tell that dev has left another ref.
func TestJoiningABranchDuringAnOutage(t *testing.T) {
	w := newBranchTeam(t)
	w.repository.Branch("work", w.advance("merged"))
	w.callRef("dev", "work")
	w.lock(0)
	w.commit()
	w.callRef("dev", "main")
	w.reg.Host("github.com").FailNext(registry.EndpointGit, 1, registry.Fault{Status: http.StatusForbidden})
	w.lock(codeNetwork)
	w.lock(0)
	w.expectCommits("dev:merged prod:old")
}

func TestEditsThatKeepTheCommitOfABranch(t *testing.T) {
	testtools.Long(t)
	t.Parallel()
	for name, edit := range map[string]func(*branchTeam){
		"renamed block": func(w *branchTeam) { w.replace("prod/main.tf", `module "shared"`, `module "renamed"`) },
		"deleted trial": func(w *branchTeam) { w.remove("prod/trial.tf") },
		"renamed block and deleted trial": func(w *branchTeam) {
			w.replace("prod/main.tf", `module "shared"`, `module "renamed"`)
			w.remove("prod/trial.tf")
		},
		"copied block": func(w *branchTeam) { w.write("prod/copy.tf", moduletest.Call("copy", w.source, "")) },
		"raised tag":   func(w *branchTeam) { w.replace("prod/trial.tf", "v1.5.0", "v2.0.0") },
		"converted to a unit": func(w *branchTeam) {
			w.remove("dev/main.tf")
			w.write("dev/terragrunt.hcl", deploys(sourceAt("main")))
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newBranchTeam(t, "dev")
			w.repository.Tag("v1.5.0", w.locked().Commit)
			w.write("prod/trial.tf", moduletest.Call("trial", sourceAt("v1.5.0"), ""))
			w.repository.Tag("v2.0.0", w.advance("tried"))
			w.lock(0, "--upgrade="+w.source, "--root=//dev")
			w.commit()
			w.advance("later")
			edit(w)
			w.lock(0)
			w.gate(0)
			w.expectCommits("dev:tried prod:old")
		})
	}
}

func TestNewCallerOfABranchGetsTheTip(t *testing.T) {
	w := newBranchTeam(t)
	w.advance("tip")
	w.callRef("dev", "main")
	w.lock(0)
	w.expectCommits("dev:tip prod:old")
	w.gate(0)
}
