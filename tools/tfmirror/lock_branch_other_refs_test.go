package main

import (
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
)

// Each ref of a repository is locked separately, even if two follow the same branch. An upgrade of one offers the others.
// There is no offer if the upgrade names a commit or has --like, or if the URLs differ.

func TestUpgradeOfATemplateOffersTheRefOfItsSource(t *testing.T) {
	w := newCatalogTeam(t)
	files := registry.Files{"units/net/terragrunt.hcl": deploys(catalogRepository + "//modules/net?ref=main")}
	w.push("< 2.0", files)
	w.write(devStack, remoteBlock("unit", "net", "units/net"))
	w.write(prodStack, remoteBlock("unit", "net", "units/net"))
	w.lockAndCommit()
	w.push(">= 2.0", files)
	offered := w.offeredFlags(w.lock(0, "--upgrade="+catalogRepository, inDev))
	w.expectSame("offer", []string{"--upgrade=" + catalogRepository, upgradeCatalog, inDev}, offered)
	w.expectUnit(devUnit, "< 2.0", "1.0.0")
	w.expectMentions(w.lock(0, offered...), map[string]int{"bazel run": 0})
	w.expectUnit(devUnit, ">= 2.0", "2.0.0")
	w.expectUnit(prodUnit, "< 2.0", "1.0.0")
	w.gate(0)
}

func TestOfferOfOtherRefsMovesOnlyUpgradedDirectories(t *testing.T) {
	testtools.Long(t)
	t.Parallel()
	const work = sharedRepository + "?ref=work"
	for name, flags := range map[string][]string{
		"everywhere":   {"--upgrade=" + sharedRepository},
		"wide pattern": {"--upgrade=" + sharedRepository, "--root=//..."},
		"dry run":      {"--upgrade=" + sharedRepository, "--root=//dev", "--dry-run"},
		"bare upgrade": {"--upgrade", "--root=//dev"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newBranchTeam(t, "dev")
			w.repository.Branch("work", w.locked().Commit)
			w.write("dev/more.tf", moduletest.Call("default", sharedRepository, "")+moduletest.Call("work", work, "")+
				moduletest.Call("tagged", sourceAt("v1"), ""))
			w.lockAndCommit()
			w.expectMentions(w.lock(0, flags...), map[string]int{"has moved": 0})
			tip := w.advance("tip")
			w.repository.Branch("work", tip)
			w.expectSame("requests of a plain lock", 0, w.gitRequests(func() { w.lock(0) }))
			offered := w.offeredFlags(w.lock(0, flags...))
			w.expectSame("offer", []string{"--upgrade=" + sharedRepository, "--upgrade=" + w.source, "--upgrade=" + work, "--root=//dev"}, offered)
			w.lock(0, offered...)
			for _, source := range []string{sharedRepository, w.source, work} {
				w.expectSame(source, tip, w.commitInRun(source, "dev"))
			}
			w.expectSame("prod", "old", w.names[w.commitInRun(w.source, "prod")])
			w.gate(0)
		})
	}
}

// The source of one unit has the ref from which the stack generates another.
func TestOfferOfAnotherRefSelectsTheWholeStack(t *testing.T) {
	testtools.Long(t)
	w := newCatalogTeam(t)
	files := registry.Files{"units/net/terragrunt.hcl": deploys(catalogRepository + "//modules/net")}
	w.release("3.0.0", files)
	w.write(devStack, branchBlocks)
	w.write(prodStack, branchBlocks)
	w.lockAndCommit()
	w.release("4.0.0", files)
	w.relock(w.offeredFlags(w.lock(0, "--upgrade="+catalogRepository, inDev))...)
	w.expectUnit("live/dev/.terragrunt-stack/db", "4.0.0", "4.0.0")
	w.expectUnit("live/prod/.terragrunt-stack/db", "3.0.0", "3.0.0")
	w.gate(0)
}
