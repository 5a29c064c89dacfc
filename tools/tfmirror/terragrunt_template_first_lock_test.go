package main

import (
	"net/http"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
)

// Terragrunt downloads the tip of a template that is not locked. These tests lock such a stack, while dev has an older commit.

// newListedStackTeam has committed prod below `# tf:terragrunt listed`, and has removed that directive since. The branch has moved on.
func newListedStackTeam(t *testing.T) (w *catalogTeam, tip string) {
	w = newCatalogTeam(t)
	w.release("3.0.0", nil)
	w.write(devStack, branchBlocks)
	w.write(prodStack, branchBlocks)
	w.write("live/BUILD.bazel", "# tf:terragrunt listed\n")
	w.write("live/dev/BUILD.bazel", "# tf:terragrunt\n")
	w.lockAndCommit()
	w.remove("live/BUILD.bazel")
	return w, w.release("4.0.0", nil)
}

func TestListedStackKeepsTheTipThatItHasRun(t *testing.T) {
	w, tip := newListedStackTeam(t)
	const newStack = "live/qa/terragrunt.stack.hcl"
	w.write(newStack, branchBlocks)
	w.lock(codeDifference, "--check")
	w.expectMentions(w.relock(), map[string]int{"warning: " + prodStack: 1, "share a commit": 0})
	w.expectStack(prodStack, tip, "4.0.0")
	w.expectStack(devStack, "", "3.0.0")
	w.expectStack(newStack, "", "3.0.0")
	w.gate(0)

	locked := w.stored()
	w.release("5.0.0", nil)
	w.lock(0)
	w.expectSame("files after a second lock", locked, w.stored())
}

func TestListedStackWaitsForItsServer(t *testing.T) {
	testtools.Long(t)
	w, tip := newListedStackTeam(t)
	w.reg.Host("git.acme.test").FailNext(registry.EndpointGit, 1, registry.Fault{Status: http.StatusForbidden})
	w.lock(codeNetwork)
	w.relock()
	w.expectStack(prodStack, tip, "4.0.0")
}

func TestListedStackDoesNotRecallAnEarlierCommit(t *testing.T) {
	testtools.Long(t)
	w := newBranchCatalogTeam(t)
	w.write("live/BUILD.bazel", "# tf:terragrunt listed\n")
	w.lockAndCommit()
	w.release("4.0.0", nil)
	w.remove("live/BUILD.bazel")
	w.relock()
	w.expectStack(prodStack, "", "4.0.0")
}

// A stack that an earlier release has left unlocked has the same files.
func TestStackThatLooksNewIsOfferedTheTip(t *testing.T) {
	testtools.Long(t)
	w, tip := newListedStackTeam(t)
	w.commit()
	out := w.relock()
	w.expectMentions(out, map[string]int{"has run with unlocked templates": 1})
	w.expectStack(prodStack, "", "3.0.0")
	w.relock(w.offeredFlags(out)...)
	w.expectStack(prodStack, tip, "4.0.0")
	w.expectStack(devStack, "", "3.0.0")
	w.gate(0)
}

func TestUpgradeOfSomethingElseStillOffersAStackTheTip(t *testing.T) {
	testtools.Long(t)
	w, _ := newListedStackTeam(t)
	w.commit()
	for _, c := range []struct {
		flags  []string
		offers int
	}{
		{[]string{"--upgrade=registry.acme.dev/acme/widget"}, 1},
		{[]string{"--upgrade", inDev}, 1},
		{[]string{upgradeCatalog, inDev}, 1},
		{[]string{upgradeCatalog}, 0},
		{[]string{"--upgrade"}, 0},
	} {
		w.expectMentions(w.lock(0, append(c.flags, "--dry-run")...), map[string]int{"has run with unlocked templates": c.offers})
	}
}
