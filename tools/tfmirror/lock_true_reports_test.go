package main

import (
	"net/http"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/tfversions"
)

func TestCheckNamesNoVersionThatLockingWillNotSelect(t *testing.T) {
	w := newRestoringTeam(t, "dev/net.tf")
	w.commit()
	w.clone("--depth=1")
	w.expectMentions(w.lock(codeDifference, "--check", "--json"), map[string]int{`"new": "1.1.0"`: 1, `"new": "1.0.0"`: 0})
}

func TestRootModuleThatBecomesAUnitTakesItsFileAlong(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ unit, module, backend string }{
		"shared module":               {"stacks/trial", "modules/dev", ""},
		"module with a backend block": {"live/dev", "modules/dev", localBackend},
	} {
		t.Run(name, func(t *testing.T) {
			w := newAheadTeam(t)
			w.git("rm", "dev/*.tf")
			w.write(c.module+"/main.tf", needs("widget", "~> 1.0", "net", "~> 1.0")+c.backend)
			w.write(c.unit+"/terragrunt.hcl", deploys("../../"+c.module))
			w.expectMentions(w.lock(codeInput), map[string]int{versionsOfDir("dev"): 1})
			w.move(versionsOfDir("dev"), versionsOfDir(c.unit))
			w.expectMentions(w.relock(), map[string]int{c.unit + ": " + sourceNamed("net") + ": added 1.0.0": 0})
			w.gate(0)
			w.expectUnit(c.unit, "~> 1.0", "1.1.0")
			if tree := w.lock(0, "--tree", "--root=//"+c.unit); strings.Contains(tree, "1.0.0") || strings.Count(tree, "1.1.0") < 2 {
				w.Errorf("want widget and net at 1.1.0, got:\n%s", tree)
			}
			w.expectWidgetAndNet("prod", "1.0.0")
		})
	}
}

func TestPinOfAMovedLibraryIsNotOfferedToARootModule(t *testing.T) {
	w := newSharingTeam(t)
	w.lockAndCommit("--upgrade="+sourceNamed("net")+":1.1.0", "--root=//library")
	w.expectSame("role of the library", tfversions.SharedModule, w.recordOf("library").Role)
	w.move("library", "modules/library")
	w.replace("dev/main.tf", "../library", "../modules/library")
	w.replace("prod/main.tf", "../library", "../modules/library")
	w.root("qa", "net", "~> 1.0")
	w.relock()
	for dir, version := range versionOfEnvironment {
		w.expectOnlyVersion(dir, "net", version)
	}
}

func TestRenamedUnitIsNotOfferedAnotherVersion(t *testing.T) {
	t.Parallel()
	for name, mentions := range map[string]int{"renamed": 0, "new": 1} {
		t.Run(name, func(t *testing.T) {
			w := newTrialTeam(t, "terragrunt.hcl", deploys("../library"))
			w.lockAndCommit("--upgrade", "--root=//dev")
			if name == "renamed" {
				w.move("prod", "live")
			} else {
				w.write("live/terragrunt.hcl", w.read("prod/terragrunt.hcl"))
			}
			w.expectMentions(w.relock(), map[string]int{"had no locked version": mentions, "widget:1.1.0": mentions})
			w.expectUnit("live", "~> 1.0", "1.0.0")
			w.expectUnit("dev", "~> 1.0", "1.1.0")
		})
	}
}

func TestOutdatedAdvisesARetry(t *testing.T) {
	t.Parallel()
	for status, retries := range map[int]int{http.StatusBadGateway: 1, http.StatusNotImplemented: 0} {
		t.Run(http.StatusText(status), func(t *testing.T) {
			w := newTrialTeam(t, "main.tf", localBackend)
			w.forbids = func(string) bool { return true }
			w.refusal = status
			w.inVirtualTime(func() { w.expectMentions(w.lock(codeNetwork, "--outdated"), map[string]int{retryAdvice: retries}) })
		})
	}
}

// Code that moves to another root module is new there. The guide's recipes name the versions that it had.
func TestSplitAndMergeOfRootModules(t *testing.T) {
	w := newAheadTeam(t)
	keeps := func(dir string) []string {
		return []string{"--upgrade=" + sourceNamed("widget") + ":1.1.0", "--upgrade=" + sourceNamed("net") + ":1.1.0", "--root=//" + dir}
	}
	w.write("dev-net/main.tf", needs("widget", "~> 1.0")+localBackend)
	w.move("dev/net.tf", "dev-net/net.tf")
	isAdded := map[string]int{"added 1.1.0": 2, "1.0.0 →": 0}
	w.expectMentions(w.relock(keeps("dev-net")...), isAdded)
	w.expectMentions(w.gate(0), isAdded)
	w.commit()
	w.expectWidgetAndNet("dev-net", "1.1.0")
	w.expectOnlyVersion("dev", "widget", "1.1.0")

	w.write("dev-all/main.tf", w.read("dev/main.tf"))
	w.remove("dev")
	w.lockAndCommit("--moved=dev=dev-all")
	w.move("dev-net/net.tf", "dev-all/net.tf")
	w.remove("dev-net")
	w.relock(keeps("dev-all")...)
	w.gate(0)
	w.expectWidgetAndNet("dev-all", "1.1.0")
	w.expectWidgetAndNet("prod", "1.0.0")
}

func TestMergeOfARootModuleThatIsBehind(t *testing.T) {
	w := newAheadTeam(t)
	w.write("core/main.tf", localBackend)
	w.lock(0, "--upgrade")
	keeps := func(dir string) []string {
		return []string{"--upgrade=" + sourceNamed("net") + ":1.0.0", "--root=//" + dir}
	}
	w.lockAndCommit(keeps("prod")...)

	w.move("prod/net.tf", "core/net.tf")
	w.relock(keeps("core")...)
	w.gate(0)
	w.commit()
	w.remove("prod")
	w.relock()
	w.gate(0)
	w.expectOnlyVersion("core", "net", "1.0.0")
	w.expectOnlyVersion("dev", "net", "1.2.0")
}

func TestCheckReportsARestoredCallAsAdded(t *testing.T) {
	w := newAheadTeam(t)
	w.remove("dev/net.tf")
	w.lockAndCommit()
	w.git("checkout", "HEAD^", "--", "dev/net.tf")
	w.relock()
	w.expectMentions(w.gate(0), map[string]int{"added 1.1.0": 1, "1.0.0 →": 0})
}
