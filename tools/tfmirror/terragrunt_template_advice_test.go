package main

import (
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
)

// These tests follow the commands that messages offer for the units of a stack, which can get another commit only together.

func TestAdviceForAStackWhoseNewCommitChangesItsUnits(t *testing.T) {
	testtools.Long(t)
	t.Parallel()
	for name, units := range map[string][]string{"added": {"net", "extra"}, "renamed": {"network"}} {
		t.Run(name, func(t *testing.T) {
			w := newBranchCatalogTeam(t)
			var blocks string
			for _, unit := range units {
				blocks += remoteBlock("unit", unit, "units/net?ref=main")
			}
			w.release("4.0.0", registry.Files{"stacks/env/terragrunt.stack.hcl": blocks})
			w.relock(w.offeredFlags(w.lock(0, "--upgrade", "--root=//live/dev/.terragrunt-stack/db"))...)
			for _, unit := range units {
				w.expectUnit("live/dev/.terragrunt-stack/env/.terragrunt-stack/"+unit, "4.0.0", "4.0.0")
			}
			w.expectStack(prodStack, "3.0.0")
			w.gate(0)
		})
	}
}

func TestRefusalForOneUnitNamesNoUnitThatOnlyTheNewCommitHas(t *testing.T) {
	testtools.Long(t)
	w := newBranchCatalogTeam(t)
	locked := w.stored()
	w.release("4.0.0", registry.Files{"stacks/env/terragrunt.stack.hcl": remoteBlock("unit", "network", "units/net?ref=main")})
	const gone = "--root=//live/dev/.terragrunt-stack/env/.terragrunt-stack/net"
	w.lock(codeInput, upgradeCatalog, gone)
	w.expectSame("files", locked, w.stored())

	const one = "--root=//live/dev/.terragrunt-stack/db"
	_, advice, _ := strings.Cut(w.lock(codeInput, upgradeCatalog, one), "add: ")
	w.relock(append(strings.Fields(advice), upgradeCatalog, one)...)
	w.expectUnit("live/dev/.terragrunt-stack/env/.terragrunt-stack/network", "4.0.0", "4.0.0")
	w.expectStack(prodStack, "3.0.0")
}

func TestFirstLockOfAStackOffersToRunTheStack(t *testing.T) {
	w := newCatalogTeam(t)
	w.use(devStack, "unit", "units/net?ref=v1.0.0", "v1.0.0")
	w.expectMentions(w.lock(0), map[string]int{"terragrunt stack run init": 1})
}

func TestUndoneTrialOfOneUnitKeepsTheCommitOfARestoredFile(t *testing.T) {
	testtools.Long(t)
	w := newBranchCatalogTeam(t)
	committed, tip := w.stored(), w.release("4.0.0", nil)
	w.catalog.Branch("work", tip)
	w.write(prodStack, strings.Replace(branchBlocks, "units/db?ref=main", "units/db?ref=work", 1))
	w.lock(0)
	w.write(prodStack, branchBlocks)
	w.lock(0)
	w.expectStack(prodStack, "4.0.0")
	w.git("restore", "*locked.tfversions")
	w.relock()
	w.expectStack(prodStack, "3.0.0")
	w.relock("--prune")
	w.expectSame("files", committed, w.stored())
}

func TestAdviceForAModuleThatCapsAProviderOfOneUnit(t *testing.T) {
	testtools.Long(t)
	w := newBranchCatalogTeam(t)
	release := func(constraint string) string {
		call := moduletest.Call("app", catalogRepository+"//modules/app?ref=main", "")
		return w.release("3.0.0", registry.Files{
			"modules/app/main.tf":      needs("widget", constraint),
			"units/app/terragrunt.hcl": generatesFile("main.tf", "overwrite", call+needs("widget", "3.0.0")),
		})
	}
	capped := release("< 2.0")
	w.lockAndCommit("--upgrade")
	release(">= 1.0")
	w.write(devStack, branchBlocks+remoteBlock("unit", "app", "units/app?ref=main"))
	w.relock(w.offeredFlags(w.lock(codeInput))...)
	w.expectStack(devStack, "3.0.0")
	w.expectStackAt(prodStack, capped, "3.0.0")
	w.gate(0)
}
