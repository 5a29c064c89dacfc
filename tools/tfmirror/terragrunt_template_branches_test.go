package main

import (
	"fmt"
	"maps"
	"path"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

const (
	catalogBranch  = catalogRepository + "?ref=main"
	upgradeCatalog = "--upgrade=" + catalogBranch
	inDev, inProd  = "--root=//live/dev/...", "--root=//live/prod/..."
)

// release pushes a commit whose templates generate a requirement for one version of widget, so that version tells which text was read.
func (w *catalogTeam) release(version string, more registry.Files) string {
	w.publish("widget", version)
	unit := deploys(catalogRepository+"//modules/net?ref=v2.0.0") + generates(needs("widget", version))
	files := registry.Files{
		"units/net/terragrunt.hcl": unit, "units/db/terragrunt.hcl": unit,
		"stacks/env/terragrunt.stack.hcl": remoteBlock("unit", "net", "units/net?ref=main"),
	}
	maps.Copy(files, more)
	w.released[version] = w.push(">= 1.0", files)
	return w.released[version]
}

var branchBlocks = remoteBlock("unit", "db", "units/db?ref=main") + remoteBlock("stack", "env", "stacks/env?ref=main")

func newBranchCatalogTeam(t *testing.T) *catalogTeam {
	w := newCatalogTeam(t)
	w.release("3.0.0", nil)
	w.write(devStack, branchBlocks)
	w.write(prodStack, branchBlocks)
	w.relock()
	w.commit()
	return w
}

// expectStack requires the commit of a release for all that a stack generates, and its version of widget in the units.
func (w *catalogTeam) expectStack(file, version string, moreUnits ...string) {
	w.Helper()
	w.expectStackAt(file, w.released[version], version, moreUnits...)
}

func (w *catalogTeam) expectStackAt(file, commit, version string, moreUnits ...string) {
	w.Helper()
	for _, name := range append(moreUnits, "db", "env", "env/.terragrunt-stack/net") {
		dir := path.Join(path.Dir(file), ".terragrunt-stack", name)
		w.expectSame("commit of "+dir, commit, w.commitInFile(dir, catalogBranch))
		if name != "env" {
			w.expectUnit(dir, version, version)
		}
	}
}

func TestEachStackHasItsOwnCommitOfATemplate(t *testing.T) {
	testtools.Long(t)
	w := newBranchCatalogTeam(t)
	w.release("4.0.0", nil)
	w.relock(upgradeCatalog, inDev)
	w.expectStack(devStack, "4.0.0")
	w.expectStack(prodStack, "3.0.0")
	w.gate(0)
	w.commit()

	w.warmCache()
	w.gate(0)
	w.lock(0)
	w.lock(0, "--tree")
	w.expectSame("requests", 0, len(w.reg.Requests()))

	w.release("5.0.0", nil)
	w.write(devStack, remoteBlock("unit", "new", "units/net?ref=main")+branchBlocks)
	w.lock(codeDifference, "--check")
	w.relock()
	w.expectStack(devStack, "4.0.0", "new")
	w.commit()

	w.relock("--upgrade", inProd, "--like=//live/dev/...")
	w.expectStack(devStack, "4.0.0", "new")
	w.expectStack(prodStack, "4.0.0")
	w.gate(0)
}

func TestUnitsOfAStackMoveTogether(t *testing.T) {
	testtools.Long(t)
	w := newBranchCatalogTeam(t)
	locked, tip := w.stored(), w.release("4.0.0", nil)
	const one = "--root=//live/dev/.terragrunt-stack/db"
	_, advice, _ := strings.Cut(w.lock(codeInput, upgradeCatalog, one), "add: ")
	w.expectSame("files", locked, w.stored())
	w.relock(append(strings.Fields(strings.ReplaceAll(advice, "'", "")), upgradeCatalog, one)...)
	w.expectStack(devStack, "4.0.0")
	w.expectStack(prodStack, "3.0.0")

	w.release("5.0.0", registry.Files{"units/new/terragrunt.hcl": generates(needs("widget", "5.0.0"))})
	w.write(devStack, branchBlocks+remoteBlock("unit", "new", "units/new?ref=main"))
	_, advice, _ = strings.Cut(w.lock(codeNetwork), "'"+upgradeCatalog+"'")
	advice, _, _ = strings.Cut(advice, "\n")
	w.relock(append(strings.Fields(advice), upgradeCatalog)...)
	w.expectStack(devStack, "5.0.0", "new")
	w.expectStack(prodStack, "3.0.0")

	w.relock(upgradeCatalog+":"+tip, "--root=//live/prod/...")
	w.expectStack(prodStack, "4.0.0")
}

func TestMergeOfANewUnitKeepsTheUpgradeOfItsStack(t *testing.T) {
	testtools.Long(t)
	w := newBranchCatalogTeam(t)
	w.release("4.0.0", nil)
	w.relock(upgradeCatalog, inDev)
	w.commit()
	w.release("5.0.0", nil)
	w.diverge(func() { w.lock(0, upgradeCatalog, inDev) }, func() {
		w.write(devStack, remoteBlock("unit", "a", "units/net?ref=main")+branchBlocks) // it sorts first
		w.lock(0)
	})
	if _, err := w.tryGit("merge", "main"); err != nil {
		w.take("--ours", ".json", bazelLock)
	}
	w.relock()
	w.expectStack(devStack, "5.0.0", "a")
	w.expectStack(prodStack, "3.0.0")
}

func TestNonASCIIStringOfATemplateSurvivesTheLock(t *testing.T) {
	w := newCatalogTeam(t)
	const text = `Größe → 大 <a & b> {U+0041}`
	w.catalog.Commit(registry.Files{
		"modules/net/main.tf": needs("widget", "< 2.0"),
		"units/net/terragrunt.hcl": "locals {\nnames = { \"" + text + "\" = \"net\" }\n}\n" +
			deploys(catalogRepository+`//modules/${local.names["Gr\u00f6\u00dfe \u2192 \u5927 <a & b> \u007bU+0041}"]}?ref=main`),
	})
	w.write(devStack, remoteBlock("unit", "net", "units/net?ref=main"))
	w.expectQuiet(w.relock())
	w.expectUnit(devUnit, "< 2.0", "1.0.0")
	w.commit()
	w.gate(0)
}

func TestUpgradeFollowsARenamedTemplate(t *testing.T) {
	testtools.Long(t)
	w := newBranchCatalogTeam(t)
	w.publish("widget", "4.0.0")
	unit := deploys(catalogRepository+"//modules/network?ref=main") + generates(needs("widget", "4.0.0"))
	w.released["4.0.0"] = w.catalog.Commit(registry.Files{
		"modules/network/main.tf": "", "units/db/terragrunt.hcl": unit, "units/network/terragrunt.hcl": unit,
		"stacks/env/terragrunt.stack.hcl": remoteBlock("unit", "net", "units/network?ref=main"),
	})
	w.relock(upgradeCatalog, inDev)
	w.expectStack(devStack, "4.0.0")
	w.expectStack(prodStack, "3.0.0")
	w.relock("--upgrade")
	w.expectStack(prodStack, "4.0.0")
}

func TestFailedUpgradeOfOneUnitHoldsItsStackBack(t *testing.T) {
	testtools.Long(t)
	w := newBranchCatalogTeam(t)
	locked := w.stored()
	w.release("4.0.0", registry.Files{"units/db/terragrunt.hcl": deploys(catalogRepository + "//modules/net?ref=v9.0.0")})
	w.lock(codeNetwork, upgradeCatalog, inDev)
	w.expectSame("files", locked, w.stored())
}

func TestTwoSpellingsOfARefNeedOneCommitInAStack(t *testing.T) {
	testtools.Long(t)
	w := newBranchCatalogTeam(t)
	locked, shallow := w.stored(), remoteBlock("unit", "shallow", "units/net?ref=main&depth=1")
	w.write(devStack, branchBlocks+shallow)
	w.relock()

	w.restore(locked)
	w.release("4.0.0", nil)
	w.write(devStack, branchBlocks+shallow)
	w.expectMentions(w.lock(codeInput), map[string]int{pin.ErrStackCommit.Error(): 1})
	w.write(devStack, shallow)
	w.relock()
	w.expectUnit("live/dev/.terragrunt-stack/shallow", "4.0.0", "4.0.0")
	w.expectStack(prodStack, "3.0.0")
}

func TestManyUnitsOfACatalogCostNoMoreRequests(t *testing.T) {
	testtools.Long(t)
	requests := map[int]*[2]int{1: {}, 100: {}} // of the first lock, and of an upgrade
	for _, units := range []int{1, 100} {
		t.Run(fmt.Sprint(units), func(t *testing.T) {
			w := newCatalogTeam(t)
			files, blocks := registry.Files{}, ""
			for i := range units {
				files[fmt.Sprintf("units/%d/terragrunt.hcl", i)] = deploys(fmt.Sprintf("%s//modules/%d?ref=main", catalogRepository, i))
				files[fmt.Sprintf("modules/%d/main.tf", i)] = needs("widget", ">= 1.0")
				blocks += remoteBlock("unit", fmt.Sprint("unit", i), fmt.Sprintf("units/%d?ref=main", i))
			}
			count := func(run func(int, ...string) string, args ...string) int {
				before := len(w.reg.Requests())
				run(0, args...)
				w.commit()
				return len(w.reg.Requests()) - before
			}
			w.catalog.Commit(files)
			w.write(devStack, blocks)
			w.write(prodStack, remoteBlock("unit", "first", "units/0?ref=main"))
			requests[units][0] = count(w.lock)
			w.catalog.Commit(files)
			requests[units][1] = count(w.lock, upgradeCatalog, inDev)
			w.warmCache()
			w.expectSame("requests of the check", 0, count(w.gate))
		})
	}
	t.Cleanup(func() { // the subtests are parallel
		if few, many := requests[1], requests[100]; *few != *many {
			t.Errorf("one unit takes %v requests, and 100 take %v", few, many)
		}
	})
}

func TestRestoredUnitFollowsItsUpgradedStack(t *testing.T) {
	testtools.Long(t)
	w := newBranchCatalogTeam(t)
	w.write(devStack, remoteBlock("stack", "env", "stacks/env?ref=main"))
	w.lockAndCommit()
	w.release("4.0.0", nil)
	w.lockAndCommit(upgradeCatalog)
	w.write(devStack, branchBlocks)
	w.relock()
	w.expectStack(devStack, "4.0.0")
}

func TestNewUnitOfAStackIsOfferedNoCommitOfItsOwn(t *testing.T) {
	w := newBranchCatalogTeam(t)
	w.release("4.0.0", nil)
	w.write(prodStack, remoteBlock("unit", "new", "units/net?ref=main")+branchBlocks)
	w.expectMentions(w.lock(0, "--json"), map[string]int{`"reason"`: 0})
	w.expectStack(prodStack, "3.0.0", "new")
}
