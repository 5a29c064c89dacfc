package main

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

func TestReasonsHaveNoWordsOfATemplate(t *testing.T) {
	w := newCatalogTeam(t)
	w.lockAndCommit()
	base, unit := w.git("rev-parse", "HEAD"), deploys(catalogRepository+"//modules/net?ref=v1.0.0")+"locals {\nprivate = local.private\n}\n"
	for i, contents := range []string{
		`file("private.txt")`, "dependency.private.outputs.x", `run_cmd("vault \") private")`, "local.private", "private()", "private.x",
	} {
		name := string(rune('a' + i))
		unit += "generate \"" + name + "\" {\npath = \"" + name + ".tf\"\nif_exists = \"overwrite\"\ncontents = " + contents + "\n}\n"
	}
	w.catalog.Tag("v3.0.0", w.push("< 2.0", registry.Files{
		"u/terragrunt.hcl":       unit,
		"s/terragrunt.stack.hcl": "unit \"private\" {\nsource = run_cmd(\"private\")\npath = \"a\"\n}\n",
	}))
	w.write(prodStack, remoteBlock("unit", "a", "u?ref=v3.0.0"))
	w.write("live/other/terragrunt.stack.hcl", remoteBlock("stack", "s", "s?ref=v3.0.0"))
	summary := filepath.Join(t.TempDir(), "summary.md")
	all := w.lock(0, "--json")
	w.expectSame("the kind of a reason is named", true, strings.Contains(all, "run_cmd(...)"))
	w.commit()
	all += w.lock(0, "--check", "--base="+base, "--json", "--summary="+summary)
	w.expectMentions(all+fsutil.Load(summary)+w.read(bazelLock), map[string]int{"private": 0})
}

func TestInputOfARemoteTemplateDecidesACallOfALocalModule(t *testing.T) {
	w := newCatalogTeam(t)
	w.write("modules/app/main.tf", needs("widget", ">= 1.0")+
		"variable \"ref\" {}\nmodule \"inner\" {\nsource = \"../inner\"\nref = var.ref\n}\n")
	w.write("modules/inner/main.tf", "variable \"ref\" {}\n")
	unit := deploys("${get_repo_root()}/modules/app") + "inputs = { ref = \"v1.0.0\" }\n"
	w.catalog.Tag("v3.0.0", w.push("< 2.0", registry.Files{"u/terragrunt.hcl": unit}))
	w.write(prodStack, remoteBlock("unit", "a", "u?ref=v3.0.0"))
	w.lockAndCommit()

	// The stack's own files stay the same, but its input decides a call.
	w.write("modules/inner/net.tf", moduletest.Call("net", catalogRepository+"//modules/net?ref=${var.ref}", ""))
	w.lock(0)
	w.expectMentions(w.read("providers.json"), map[string]int{"modules/net?ref=v1.0.0": 1})
}

func TestConversionKeepsAnAnnotatedTagThatHasMoved(t *testing.T) {
	w := newCatalogTeam(t)
	text, name := stored("terraform", "..//modules/net"), catalogRepository+"?ref=v3.0.0"
	w.catalog.TagAnnotated("v3.0.0", w.push(">= 1.0", registry.Files{"cas/terragrunt.hcl": text}))
	w.write(prodStack, remoteBlock("unit", "a", "cas?ref=v3.0.0"))
	w.lockAndCommit()
	locked, key := w.stored(), fact.ModuleCallsKey(name, "cas/terragrunt.hcl")
	var calls fact.ModuleCalls
	w.must(json.Unmarshal(w.facts()[key], &calls))
	objects, archives, request := *calls.Template.GitObjects, t.TempDir(), w.evaluate()
	request.Facts = w.facts()
	request.Facts.Set(fact.ModulePackageKey(objects.NameFor(name)), objects.Package)
	w.helper(0, request, "module", "--request=-", "--archives", archives, "--fetch", objects.NameFor(name))
	earlier, err := module.ReadGitObjects(filepath.Join(archives, objects.Package.SHA256), objects)
	w.must(err)
	earlier.Files, calls.Template = map[string]string{"terragrunt.hcl": text}, earlier
	w.editFacts(func(facts fact.Facts) { facts.Set(key, calls) })
	w.commit()

	w.catalog.TagAnnotated("v3.0.0", w.push(">= 1.1", nil))
	w.lock(0)
	w.lock(0)
	w.gate(0)
	w.expectSame("files", locked, w.stored())
}
