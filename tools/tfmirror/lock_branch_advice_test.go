package main

import (
	"net/http"
	"regexp"
	"testing"

	"github.com/mattn/go-shellwords"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
	"rules_tf_mirror/tools/internal/mirror/resolution"
)

// These tests follow the commands that messages offer for a branch. Each has a bystander, which must keep its commit.

// offeredFlags returns the flags of the one upgrade that an output offers.
func (w *team) offeredFlags(out string) []string {
	w.Helper()
	commands := regexp.MustCompile(`(?m)bazel run //:providers_lock -- ('?--upgrade.*)$`).FindAllStringSubmatch(out, -1)
	if len(commands) != 1 {
		w.Fatalf("%d commands are offered, want 1:\n%s", len(commands), out)
	}
	flags, err := shellwords.Parse(commands[0][1])
	w.must(err)
	return flags
}

func TestBareUpgradeOfADirectoryOnlyOffersItsBranch(t *testing.T) {
	w := newBranchTeam(t, "dev")
	w.expectMentions(w.lock(0, "--upgrade", "--root=//dev/..."), map[string]int{"bazel run": 0})
	w.advance("tip")
	locked := w.stored()
	offered := w.offeredFlags(w.lock(0, "--upgrade", "--root=//dev/..."))
	w.expectSame("offer", []string{"--upgrade=" + w.source, "--root=//dev/..."}, offered)
	w.reg.Host("github.com").FailNext(registry.EndpointGit, 1, registry.Fault{Status: http.StatusForbidden})
	w.expectMentions(w.lock(0, "--upgrade", "--root=//dev/..."), map[string]int{"bazel run": 0})
	w.expectSame("files", locked, w.stored())
	w.lock(0, offered...)
	w.expectCommits("dev:tip prod:old")
	w.gate(0)
}

func TestAdviceForADirectoryThatOnlyTheTipHas(t *testing.T) {
	w := newBranchTeam(t, "dev")
	w.advance("added")
	w.write("dev/more.tf", moduletest.Call("more", sharedRepository+"//added?ref=main", ""))
	w.lock(0, w.offeredFlags(w.lock(codeNetwork))...)
	w.expectCommits("dev:added prod:old")
	w.gate(0)
}

// A tag has one commit for all its callers, so this advice cannot have --root.
func TestAdviceAfterAPinnedBranchHasBecomeATag(t *testing.T) {
	w := newBranchTeam(t)
	first := w.advance("first")
	w.repository.Branch("work", first)
	w.callRef("dev", "work")
	w.callRef("qa", "work")
	w.lock(0)
	w.repository.Branch("work", w.advance("second"))
	w.lockAndCommit("--upgrade="+sourceAt("work"), "--root=//dev")

	w.repository.DeleteBranch("work").Tag("work", first)
	offered := w.offeredFlags(w.lock(codeRefused, "--refresh"))
	w.expectSame("offer", []string{"--upgrade=" + sourceAt("work")}, offered)
	w.lock(0, offered...)
	for _, dir := range []string{"dev", "qa"} {
		w.expectSame(dir, first, w.commitInRun(sourceAt("work"), dir))
	}
	w.expectCommits("prod:old")
}

func TestAdviceAfterAForcePush(t *testing.T) {
	w := newBranchTeam(t, "dev")
	old := w.locked().Commit
	w.advance("lost")
	w.lock(0, "--upgrade="+w.source, "--root=//dev")
	w.commit()
	w.repository.Reset(old)
	w.advance("rewritten")
	w.lock(0, w.offeredFlags(w.lock(codeRefused, "--check"))...)
	w.expectCommits("dev:rewritten prod:old")
	w.gate(0)
}

func TestAdviceForARevertedPromotion(t *testing.T) {
	testtools.Long(t)
	w := newBranchTeam(t, "dev", "qa")
	w.advance("tried")
	w.lock(0, "--upgrade="+w.source, "--root=//dev")
	before := w.stored()
	w.lock(0, "--upgrade", "--root=//qa", "--like=//dev")
	w.commit()
	w.advance("untried")
	w.restore(before)
	w.lock(0, w.offeredFlags(w.gate(codeDifference))...)
	w.expectCommits("dev:tried prod:old qa:tried")
	w.gate(0)
}

func TestAdviceForABranchThatCapsAProvider(t *testing.T) {
	w := newBranchTeam(t, "dev")
	w.publish("widget", "1.0.0")
	w.publish("widget", "2.0.0")
	w.advance("capped", needs("widget", "< 2.0"))
	w.lock(0, "--upgrade")
	w.commit()
	w.advance("lifted", needs("widget", ">= 1.0"))
	w.write("dev/versions.tf", needs("widget", ">= 2.0"))
	w.lock(0, w.offeredFlags(w.lock(codeInput))...)
	w.expectCommits("dev:lifted prod:capped")
	w.gate(0)
}

func TestRollbackToACommit(t *testing.T) {
	testtools.Long(t)
	w := newBranchTeam(t, "dev")
	good, bad := w.advance("good"), w.advance("bad")
	w.lock(0, "--upgrade")
	w.commit()
	w.lock(0, "--upgrade="+w.source+":"+good[:12], "--root=//prod")
	w.expectCommits("dev:bad prod:good")
	w.expectCommitChange(w.lock(0, "--check", "--base=HEAD", "--json"), resolution.Downgraded, bad, good)
	w.gate(codeDifference)
	w.commit()
	w.lock(0, "--upgrade="+w.source+":"+good)
	w.expectCommits("dev:good prod:good")
	w.lock(0, "--check", "--base=HEAD")
}

func TestRollbackRefusesWhatTheBranchDoesNotVouchFor(t *testing.T) {
	w := newBranchTeam(t, "dev")
	w.callRef("tagged", "v1")
	w.lock(0)
	w.commit()
	old, hidden := w.locked().Commit, w.advance("hidden")
	w.repository.Merge(old, w.advance("reverted"))
	locked := w.stored()
	for _, upgrade := range []string{w.source + ":" + hidden, w.source + ":HEAD~1", w.source + ":0000000"} {
		w.lock(codeInput, "--upgrade="+upgrade, "--root=//prod")
	}
	for _, ref := range []string{"v1", "v1.0.0"} {
		w.lock(codeInput, "--upgrade="+sourceAt(ref)+":"+old, "--root=//tagged")
	}
	w.reg.Host("github.com").Fail(registry.EndpointGit, registry.Fault{Status: http.StatusForbidden})
	w.lock(codeNetwork, "--upgrade="+w.source+":"+w.first, "--root=//prod")
	w.lock(codeNetwork, "--upgrade="+sourceAt("v1"), "--root=//tagged")
	w.expectSame("files", locked, w.stored())
}

func TestNoAdviceIsNeededAfterBothSidesHaveChangedTheSharedCommit(t *testing.T) {
	testtools.Long(t)
	w := newBranchTeam(t, "dev")
	older, newer := w.advance("older"), w.advance("newer")
	w.advance("trial")
	w.lockAndCommit("--upgrade="+w.source, "--root=//dev")
	w.advance("untried")
	upgradeProd := func(commit string) func() {
		return func() { w.lock(0, "--upgrade="+w.source+":"+commit, "--root=//prod") }
	}
	w.diverge(upgradeProd(newer), upgradeProd(older))
	w.conflict("merge", "main")
	w.take("--ours", bazelLock)
	w.expectMentions(w.lock(0), map[string]int{"both sides": 0})
	w.expectCommits("dev:trial prod:newer")
	w.gate(0)
}

func TestPromotedModuleThatJoinsABranchGetsTheTestedCommit(t *testing.T) {
	w := newBranchTeam(t)
	w.repository.Branch("work", w.advance("tested"))
	w.publish("net", "1.0.0", moduletest.Call("shared", sourceAt("work"), ""))
	for _, dir := range []string{"dev", "qa"} {
		w.write(dir+"/net.tf", moduletest.Call("net", sourceNamed("net"), "~> 1.0")+localBackend)
	}
	w.lock(0)
	w.publish("net", "1.1.0", moduletest.Call("shared", w.source, ""))
	w.lock(0, "--upgrade="+sourceNamed("net"), "--root=//dev")
	w.commit()
	w.advance("untested")
	w.lock(0, "--upgrade="+sourceNamed("net"), "--root=//qa", "--like=//dev")
	w.expectCommits("dev:tested prod:old qa:tested")
	w.gate(0)
}

func TestSharedModuleThatFollowsAnOlderCallerIsNoDowngrade(t *testing.T) {
	w := newBranchTeam(t)
	w.write("library/main.tf", moduletest.Call("shared", w.source, ""))
	w.write("staging/main.tf", callLibrary+localBackend)
	w.advance("staged")
	w.lock(0, "--upgrade="+w.source, "--root=//staging")
	w.write("prod/main.tf", callLibrary+localBackend)
	w.lock(0)
	w.commit()
	w.advance("tip")
	w.lock(0, "--upgrade="+w.source, "--root=//staging")
	w.expectCommits("library:old prod:old staging:tip")
	w.gate(0)
}
