package main

import (
	"net/http"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
)

// Terragrunt downloads the tip of a template that is not locked. These tests lock such a stack, while dev has an older commit.

// newListedStackTeam has committed prod below `# tf:terragrunt listed`, and has removed that directive since. The branch has moved on.
func newListedStackTeam(t *testing.T) *catalogTeam {
	w := newCatalogTeam(t)
	w.release("3.0.0", nil)
	w.write(devStack, branchBlocks)
	w.write(prodStack, branchBlocks)
	w.write("live/BUILD.bazel", "# tf:terragrunt listed\n")
	w.write("live/dev/BUILD.bazel", "# tf:terragrunt\n")
	w.lockAndCommit()
	w.remove("live/BUILD.bazel")
	w.release("4.0.0", nil)
	return w
}

func TestListedStackKeepsTheTipThatItHasRun(t *testing.T) {
	w := newListedStackTeam(t)
	const newStack = "live/qa/terragrunt.stack.hcl"
	w.write(newStack, branchBlocks)
	w.lock(codeDifference, "--check")
	w.expectMentions(w.relock(), map[string]int{"share a commit": 0})
	w.expectStack(prodStack, "4.0.0")
	w.expectStack(devStack, "3.0.0")
	w.expectStack(newStack, "4.0.0")
	w.expectMentions(w.read("live/prod/locked.tfversions"), map[string]int{"source_locked": 0})
	w.gate(0)

	locked := w.stored()
	w.release("5.0.0", nil)
	w.lock(0)
	w.expectSame("files after a second lock", locked, w.stored())
}

func TestListedStackWaitsForItsServer(t *testing.T) {
	testtools.Long(t)
	w := newListedStackTeam(t)
	const requests = 2 // for the locked templates, and for the tip
	w.reg.Host("git.acme.test").FailNext(registry.EndpointGit, requests, registry.Fault{Status: http.StatusForbidden})
	w.lock(codeNetwork)
	w.relock()
	w.expectStack(prodStack, "4.0.0")
}

func TestStackThatWasListedForAWhileGetsTheTip(t *testing.T) {
	testtools.Long(t)
	w := newBranchCatalogTeam(t)
	w.write("live/BUILD.bazel", "# tf:terragrunt listed\n")
	w.lockAndCommit()
	w.release("4.0.0", nil)
	w.remove("live/BUILD.bazel")
	w.relock()
	w.expectStack(prodStack, "4.0.0")
}

func TestStackKeepsTheTipOnceItsRefIsWritten(t *testing.T) {
	w := newCatalogTeam(t)
	w.release("3.0.0", nil)
	const qaStack = "live/qa/terragrunt.stack.hcl"
	tagged := remoteBlock("unit", "tagged", "units/net?ref=v2.0.0", `values = { version = "v2.0.0" }`)
	w.write(devStack, branchBlocks)
	w.write(qaStack, tagged)
	w.write(prodStack, tagged+strings.ReplaceAll(branchBlocks, "ref=main", `ref=${get_env("REF")}`))
	w.lockAndCommit()
	w.release("4.0.0", nil)
	w.write(prodStack, tagged+branchBlocks)
	w.write(qaStack, tagged+branchBlocks)
	w.commit()
	w.relock()
	w.expectStack(prodStack, "4.0.0")
	w.expectStack(devStack, "3.0.0")
	w.expectStack(qaStack, "4.0.0")
	w.gate(0)
}

// expectOnCatalog requires one commit of the catalog's branch for some directories, and that none is marked as unlocked.
func (w *catalogTeam) expectOnCatalog(commit string, dirs ...string) {
	w.Helper()
	for _, dir := range dirs {
		w.expectSame("commit of "+dir, commit, w.commitInFile(dir, catalogBranch))
		w.expectSame(dir+" is marked", false, w.recordOf(dir).IsUnlocked)
	}
}

func TestUnitThatWasUnlockedForAWhileGetsTheTip(t *testing.T) {
	w := newCatalogTeam(t)
	onMain, old := deploys(catalogRepository+"//modules/net?ref=main"), w.push("< 2.0", nil)
	w.write("live/dev/terragrunt.hcl", onMain)
	w.write("live/prod/terragrunt.hcl", onMain)
	w.lockAndCommit()
	w.replace("live/dev/terragrunt.hcl", "main", `${get_env("REF")}`)
	w.lock(codeDifference, "--check")
	w.lockAndCommit()
	tip := w.push("!= 1.5", nil)
	w.write("live/dev/terragrunt.hcl", onMain)
	w.relock()
	w.expectOnCatalog(tip, "live/dev")
	w.expectOnCatalog(old, "live/prod")
}

func TestUnitKeepsTheTipOnceItsRefIsWritten(t *testing.T) {
	w := newCatalogTeam(t)
	onMain := deploys(catalogRepository + "//modules/net?ref=main")
	old := w.push("< 2.0", registry.Files{"modules/old/main.tf": ""})
	w.catalog.Tag("v3.0.0", old)
	w.write("live/dev/terragrunt.hcl", onMain)
	w.write("live/prod/terragrunt.hcl", strings.Replace(onMain, "main", `${get_env("REF")}`, 1))
	w.write("live/locked/terragrunt.hcl", strings.Replace(onMain, "//modules/net?ref=main", "//modules/old?ref=v3.0.0", 1))
	w.lockAndCommit()
	tip := w.push("!= 1.5", nil)
	for _, dir := range []string{"prod", "copy", "locked"} {
		w.write("live/"+dir+"/terragrunt.hcl", onMain)
	}
	w.relock()
	w.expectOnCatalog(tip, "live/prod", "live/locked", "live/copy")
	w.expectOnCatalog(old, "live/dev")
	w.gate(0)
	locked := w.stored()
	w.push(">= 1.0", nil)
	w.lock(0)
	w.expectSame("files after a second lock", locked, w.stored())
}

func TestNewUnitIsMarkedIfItRunsUnlocked(t *testing.T) {
	w := newCatalogTeam(t)
	onMain := deploys(catalogRepository + "//modules/net?ref=main")
	withRef := func(ref string) string { return strings.Replace(onMain, "main", "${"+ref+"}", 1) }
	fromRoot := "locals {\nref = read_terragrunt_config(\"../ref.hcl\").locals.ref\n}\n" + withRef("local.ref")
	old := w.push("< 2.0", nil)
	w.write("live/dev/terragrunt.hcl", onMain)
	w.lockAndCommit()
	w.write("live/own/terragrunt.hcl", withRef(`get_env("REF")`))
	w.write("prod/ref.hcl", `locals { ref = run_cmd("cat", "ref") }`)
	w.write("prod/net/terragrunt.hcl", fromRoot)
	w.write("live/typo/terragrunt.hcl", withRef("local.misspelled"))
	w.write("live/default/terragrunt.hcl", withRef(`get_env("REF", "main")`))
	w.write("live/copy/terragrunt.hcl", `inputs = { a = get_env("A") }`+"\n"+withRef(`"main"`))
	w.lock(codeDifference, "--check")
	w.lockAndCommit()
	tip := w.push("!= 1.5", nil)
	for _, dir := range []string{"own", "typo", "copy"} {
		w.write("live/"+dir+"/terragrunt.hcl", onMain)
	}
	w.commit()
	w.write("prod/ref.hcl", `locals { ref = "main" }`)
	w.write("prod/copy/terragrunt.hcl", fromRoot)
	w.relock()
	w.expectOnCatalog(tip, "live/own", "live/typo", "prod/net", "prod/copy")
	w.expectOnCatalog(old, "live/dev", "live/default", "live/copy")
	w.gate(0)
}

func TestNewStackIsMarkedIfItRunsUnlocked(t *testing.T) {
	w := newCatalogTeam(t)
	w.release("3.0.0", nil)
	const qaStack, listedStack = "live/qa/terragrunt.stack.hcl", "live/listed/terragrunt.stack.hcl"
	w.write(devStack, branchBlocks)
	w.lockAndCommit()
	w.write(prodStack, strings.ReplaceAll(branchBlocks, "ref=main", `ref=${get_env("REF")}`))
	w.write(qaStack, branchBlocks+remoteBlock("unit", "other", `units/net?ref=${get_env("REF")}`))
	w.write(listedStack, branchBlocks)
	w.write("live/listed/BUILD.bazel", "# tf:terragrunt listed\n")
	w.lock(codeDifference, "--check")
	w.lockAndCommit()
	w.release("4.0.0", nil)
	w.write(prodStack, branchBlocks)
	w.remove("live/listed/BUILD.bazel")
	w.relock()
	w.expectStack(prodStack, "4.0.0")
	w.expectStack(listedStack, "4.0.0")
	w.expectStack(devStack, "3.0.0")
	w.expectStack(qaStack, "3.0.0")
	w.gate(0)
}

func TestUnitThatHadNoRemoteSourceGetsTheTip(t *testing.T) {
	w := newCatalogTeam(t)
	onMain := deploys(catalogRepository + "//modules/net?ref=main")
	old := w.push("< 2.0", nil)
	w.write("live/dev/terragrunt.hcl", onMain)
	w.write("live/root.hcl", "inputs = {}\n")
	w.write("lib/main.tf", "locals {}\n")
	w.write("live/local/terragrunt.hcl", deploys("../../lib"))
	own := map[string]string{"plain": "inputs = {}\n", "empty": "", "including": includesRoot}
	for dir, text := range own {
		w.write("live/"+dir+"/terragrunt.hcl", text)
		w.write("live/"+dir+"/main.tf", needs("widget", ">= 1.0"))
	}
	w.write("prod/root.hcl", strings.Replace(onMain, "main", `${get_env("REF")}`, 1))
	w.write("prod/net/terragrunt.hcl", includesRoot)
	w.write("prod/net/extra.tf", needs("widget", ">= 1.0"))
	w.lockAndCommit()
	tip := w.push("!= 1.5", nil)
	for dir, text := range own {
		w.write("live/"+dir+"/terragrunt.hcl", text+onMain)
		w.remove("live/" + dir + "/main.tf")
	}
	w.write("live/local/terragrunt.hcl", onMain)
	w.write("prod/root.hcl", onMain)
	w.relock()
	w.expectOnCatalog(tip, "prod/net", "live/local", "live/plain", "live/empty", "live/including")
	w.expectOnCatalog(old, "live/dev")
	w.gate(0)
}
