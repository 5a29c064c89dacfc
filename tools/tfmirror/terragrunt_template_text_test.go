package main

import (
	"net/http"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// warmCache puts the packages of the locked templates into a repository cache, as a run of Terragrunt does, and forgets all requests.
func (w *catalogTeam) warmCache() {
	archives, cache, request := w.TempDir(), w.TempDir(), w.evaluate()
	request.Facts = w.facts()
	isFetched := map[string]bool{}
	for key := range request.Facts {
		name, file, _ := fact.CutModuleCallsKey(key)
		if path.Ext(file) != ".hcl" || isFetched[name] {
			continue
		}
		isFetched[name] = true
		w.helper(0, request, "module", "--request=-", "--archives", archives, "--fetch", name)
	}
	for _, sum := range fsutil.ListFiles(archives) {
		text := fsutil.Load(filepath.Join(archives, sum))
		w.must(fsutil.Write(filepath.Join(cache, "content_addressable/sha256", sum, "file"), []byte(text), 0o644))
	}
	w.write(".bazelrc", "try-import %workspace%/user.rc\n")
	w.write("user.rc", "common --repository_cache="+filepath.ToSlash(cache)+"\n")
	w.reg.Reset()
}

func (w *catalogTeam) catalogRequests(steps func()) int {
	before := w.reg.Count(registry.Filter{Host: "git.acme.test"})
	steps()
	return w.reg.Count(registry.Filter{Host: "git.acme.test"}) - before
}

func TestNoOutputHasTheWordsOfATemplate(t *testing.T) {
	w := newCatalogTeam(t)
	w.lockAndCommit()
	base := w.git("rev-parse", "HEAD")
	provider := "# private\nprovider \"widget\" {\nalias = \"private\"\ntoken = \"private\"\n}\nresource \"widget_private\" \"private\" {}\n"
	w.catalog.TagAnnotated("v3.0.0", w.push(">= 1.0", registry.Files{
		"all/terragrunt.stack.hcl": "unit \"private\" {\nsource = \"../cas\"\npath = \"a\"\nupdate_source_with_cas = true\n" +
			"values = { private = \"private\" }\n}\n",
		"cas/terragrunt.hcl": includesRoot + stored("terraform", "..//modules/net") + generatesFile("private.yaml", "skip", "private\n") +
			generatesFile("provider.tf", "overwrite", provider) + generates(needs("widget", "< 2.0")) +
			"locals {\nall = read_terragrunt_config(\"private.hcl\")\nother = try(file(\"private.txt\"), \"\")\n}\n" +
			"inputs = { private = local.all.locals.private, other = local.other }\n",
		"cas/private.hcl": "locals {\nprivate = \"private\"\n}\n", "cas/private/run.sh": "", "cas/more.tf": "locals {\nprivate = 1\n}\n",
	}))
	w.write(prodStack, remoteBlock("stack", "all", "all?ref=v3.0.0"))
	summary := filepath.Join(t.TempDir(), "summary.md")
	all := w.lock(0, "--json")
	w.expectUnit("live/prod/.terragrunt-stack/all/.terragrunt-stack/a", "< 2.0", "1.0.0")
	w.commit()
	all += w.lock(0, "--check", "--base="+base, "--json", "--summary="+summary) + w.lock(0, "--tree", "--json") + w.lock(0, "--sbom")
	all += fsutil.Load(summary) + w.read(bazelLock) + w.read("providers.json")
	w.expectMentions(all, map[string]int{"private": 0, "example.com": 0, "commit_object": 0, "tag_object": 0, `"git_objects"`: 1})

	locked, tree := w.stored(), w.lock(0, "--tree", "--json")
	w.warmCache()
	w.expectSame("requests of an unchanged lock and check", 0, w.catalogRequests(func() { w.lock(0); w.gate(0) }))
	w.expectSame("files", locked, w.stored())
	w.expectSame("the tree from the cache", tree, w.lock(0, "--tree", "--json"))
}

func TestEditedStackNeedsItsPackageAndPassesTheCheck(t *testing.T) {
	w := newCatalogTeam(t)
	w.use(prodStack, "stack", "stacks/env?ref=v1.0.0", "v1.0.0")
	w.root("other", "widget", ">= 1.0")
	w.lockAndCommit()
	locked := w.stored()

	w.replace(prodStack, "values = {", "values = { size = 2,")
	w.expectSame("the check has read the package", true, w.catalogRequests(func() { w.gate(0) }) > 0)
	w.reg.Host("git.acme.test").FailNext(registry.EndpointGit, 1, registry.Fault{Status: http.StatusForbidden})
	w.lock(codeNetwork)
	w.expectSame("files after an outage", locked, w.stored())

	w.warmCache()
	w.expectSame("requests with the repository cache", 0, w.catalogRequests(func() { w.gate(0); w.lock(0) }))
	w.expectSame("files after an edit of a value", locked, w.stored())
	w.expectUnit(nestedUnit, "< 2.0", "1.0.0")
}

func TestNearerIncludeChangesWhatARemoteUnitRequires(t *testing.T) {
	w := newCatalogTeam(t)
	w.use(prodStack, "unit", "units/net?ref=v2.0.0", "v2.0.0")
	w.lockAndCommit()
	w.write("live/prod/root.hcl", w.read("live/root.hcl")+generates(needs("widget", "< 2.0")))
	w.git("add", ".")
	w.gate(codeDifference)
	w.relock()
	w.expectUnit(prodUnit, "< 2.0", "1.0.0")
}

func TestUpgradeReplacesATemplateThatIsGone(t *testing.T) {
	w := newBranchCatalogTeam(t)
	gone := strings.Repeat("1", 40)
	p, _, err := w.facts().ModulePackage(catalogBranch)
	w.must(err)
	// As after a force push.
	for _, name := range []string{bazelLock, "providers.json", "live/dev/locked.tfversions", "live/prod/locked.tfversions"} {
		w.write(name, strings.ReplaceAll(w.read(name), p.Commit, gone))
	}
	w.write(prodStack, branchBlocks+"# edited\n")
	w.commit()
	w.relock(upgradeCatalog)
	w.expectStack(prodStack, "3.0.0")
}

func TestCheckAsksNoCatalogThatOnlyItsBaseUses(t *testing.T) {
	w := newCatalogTeam(t)
	w.use(prodStack, "unit", "units/net?ref=v1.0.0", "v1.0.0")
	w.root("other", "widget", ">= 1.0")
	w.lockAndCommit()
	w.git("rm", prodStack)
	w.lock(0)
	w.expectSame("requests", 0, w.catalogRequests(func() { w.gate(0) }))
}

func TestMissingFileOfTheCheckoutIsNamed(t *testing.T) {
	w := newCatalogTeam(t)
	w.catalog.Tag("v3.0.0", w.push("< 2.0", registry.Files{
		"a/terragrunt.hcl": deploys(`${file("${get_repo_root()}/sources/a.txt")}`),
		"b/terragrunt.hcl": deploys(`${file(find_in_parent_folders("b.txt"))}`),
		"c/terragrunt.hcl": deploys(`${file("private.txt")}`),
	}))
	w.write(prodStack, remoteBlock("unit", "a", "a?ref=v3.0.0")+remoteBlock("unit", "b", "b?ref=v3.0.0")+
		remoteBlock("unit", "c", "c?ref=v3.0.0"))
	w.expectMentions(w.lock(0), map[string]int{"sources/a.txt": 1, "b.txt": 1, "private": 0})
}

func TestUnavailableCatalogStopsNoOtherDirectory(t *testing.T) {
	w := newCatalogTeam(t)
	w.use(prodStack, "unit", "units/net?ref=v1.0.0", "v1.0.0")
	w.lockAndCommit()
	w.root("other", "widget", ">= 2.0")
	w.reg.Host("git.acme.test").FailNext(registry.EndpointGit, 1, registry.Fault{Status: http.StatusForbidden})
	w.lock(codeNetwork)
	w.gate(0)
	w.expectUnit(prodUnit, "< 2.0", "1.0.0")
}

func TestUnavailableCatalogKeepsTheVersionsOfAGeneratedNestedUnit(t *testing.T) {
	w := newCatalogTeam(t)
	w.use(prodStack, "stack", "stacks/env?ref=v1.0.0", "v1.0.0")
	w.root("other", "widget", ">= 1.0")
	w.lockAndCommit()
	locked := w.stored()
	w.write(nestedUnit+"/terragrunt.hcl", "") // as an earlier generation has left it, where Git does not ignore it
	w.reg.Host("git.acme.test").FailNext(registry.EndpointGit, 1, registry.Fault{Status: http.StatusForbidden})
	w.lock(codeNetwork)
	w.expectSame("files after an outage", locked, w.stored())
}

func TestViewFailsOnlyForTheSelectedStacksOfAnUnavailableCatalog(t *testing.T) {
	w := newCatalogTeam(t)
	w.use(prodStack, "unit", "units/net?ref=v1.0.0", "v1.0.0")
	w.root("other", "widget", ">= 1.0")
	w.lockAndCommit()
	w.reg.Host("git.acme.test").FailNext(registry.EndpointGit, 2, registry.Fault{Status: http.StatusForbidden})
	w.lock(codeNetwork, "--tree")
	w.lock(0, "--tree", "--root=//other")
}
