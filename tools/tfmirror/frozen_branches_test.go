package main

import (
	"cmp"
	"encoding/json"
	"maps"
	"regexp"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/former"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/resolution"
)

func TestFrozenBranchPins(t *testing.T) {
	w := newGitTeam(t)
	pinned, tip := w.push("second"), w.push("third")
	w.source = sharedRepository + "?ref=main"
	w.thaw("2866d3ff_branch_pins")
	w.expectSame("shared commit", w.first, w.locked().Commit)
	w.expectNothingToLock()

	w.lock(0, "--upgrade="+w.source, "--root=//dev")
	w.expectCommitChange(w.gate(0, "--json"), resolution.Moved, pinned, tip)
	w.expectSame("prod", w.first, w.commitInFile("prod", w.source))
}

// fillFrozenCatalog recreates the commits of the sample. dev has the last one.
func (w *catalogTeam) fillFrozenCatalog() {
	w.catalog.TagAnnotated("v3.0.0", w.release("3.0.0", registry.Files{
		"stored/terragrunt.hcl":       "# é\nterraform {\nsource = \"..//modules/net\" /* a\nb */\nupdate_source_with_cas = true\n}\n",
		"stored/versions_override.tf": needs("widget", "< 2.0"),
		"stored/.opentofu-version":    "1.9.0\n",
		"stored/scripts/run.sh":       "",
	}))
	w.release("4.0.0", nil)
}

// expectStacksOfSample compares what a run finds for the units, in either format.
func (w *catalogTeam) expectStacksOfSample() {
	w.Helper()
	for stack, version := range map[string]string{"live/dev": "4.0.0", "live/prod": "3.0.0"} {
		for _, unit := range []string{"db", "env/.terragrunt-stack/net"} {
			dir := stack + "/.terragrunt-stack/" + unit
			need := former.Need{Kind: pin.Module, Source: catalogBranch, Homes: []string{dir}, WithUnit: true}
			own := cmp.Or(w.recordInRun(dir, need).All().Of(catalogBranch).Versions()...) // only a pin has one in the former format
			w.expectSame("commit of "+dir, w.released[version], cmp.Or(own, w.facts().Decision(fact.ModulePackageKey(catalogBranch))))
			w.expectUnit(dir, version, version)
		}
	}
}

func TestFrozenTemplates(t *testing.T) {
	w := newCatalogTeam(t)
	w.fillFrozenCatalog()
	w.thaw("2866d3ff_templates")
	w.expectStacksOfSample()
	w.expectUnit("live/prod/.terragrunt-stack/stored", "< 2.0", "1.0.0")
	calls, _, err := w.facts().ModuleCalls(catalogRepository+"?ref=v3.0.0", "stored/terragrunt.hcl", provider.Terraform)
	w.must(err)
	w.expectSame("has the objects", true, strings.HasPrefix(string(calls.Template.Commit), "tree ") && len(calls.Template.Tag) > 0)
	tree := w.lock(0, "--tree", "--json")
	w.expectChanges(w.gate(0, "--json"))
	w.expectMentions(w.lock(0), map[string]int{"Git's history": 1})
	w.expectSame("requests", 0, len(w.reg.Requests()))
	w.expectMentions(w.read(bazelLock), map[string]int{`"files"`: 0, "commit_object": 0, "update_source_with_cas": 0, "scripts": 0})
	w.expectStack(devStack, "4.0.0")
	w.expectStack(prodStack, "3.0.0")
	w.expectSame("the units without the text", tree, w.lock(0, "--tree", "--json"))
	w.expectChanges(w.gate(0, "--json"))
	w.commit()
	w.lock(0, "--check")

	w.release("5.0.0", nil)
	w.relock("--upgrade", inProd, "--like=//live/dev/...")
	w.expectStack(prodStack, "4.0.0")
}

func TestFrozenRecordAndStacks(t *testing.T) {
	w := newCatalogTeam(t)
	w.fillFrozenCatalog()
	w.thaw("generation_18")
	expectVersions := func() {
		w.expectStacksOfSample()
		w.expectUnit("live/prod/.terragrunt-stack/stored", "< 2.0", "1.0.0")
		w.expectUnit("live/overwriting", "< 3.0", "1.0.0")
	}
	expectVersions()
	w.expectSame("has the record", true, len(w.decisions()) > 0)
	stored, facts := w.stored(), w.facts()
	w.lock(0, "--check")
	w.expectChanges(w.gate(0, "--json"))
	w.expectSame("files after the checks", stored, w.stored())

	w.warmCache()
	w.expectChanges(w.lock(0, "--json"))
	w.expectChanges(w.gate(0, "--json"))
	w.expectSame("requests", 0, len(w.reg.Requests()))
	delete(facts, "stack/"+devStack)
	delete(facts, "stack/"+prodStack)
	converted := w.facts()
	isSelection := func(key string, _ json.RawMessage) bool { return fact.ParseKey(key).Topic == fact.SelectionTopic }
	maps.DeleteFunc(facts, isSelection)
	maps.DeleteFunc(converted, isSelection)
	w.expectSame("only the facts of stacks and ranges have gone", true, maps.EqualFunc(facts, converted, fact.Same))
	expectVersions()
	w.commit()
	w.expectNothingToLock()

	w.release("5.0.0", nil)
	w.publish("widget", "1.5.0")
	w.editFacts(func(facts fact.Facts) { clear(facts) })
	w.lock(0)
	expectVersions()
}

// The topic branch was locked by generation 18, which renews the digest in a stack's fact after each edit.
func TestFrozenStackFactsInAMerge(t *testing.T) {
	for _, sides := range [][2]string{{"topic", "main"}, {"main", "topic"}} {
		t.Run("into "+sides[0], func(t *testing.T) {
			w := newCatalogTeam(t)
			w.fillFrozenCatalog()
			w.thaw("generation_18")
			w.diverge(func() { w.lock(0, "--upgrade", inProd, "--like=//live/dev/...") }, func() {
				w.write(devStack, w.read(devStack)+"# edited\n")
				w.editFacts(func(facts fact.Facts) {
					key := "stack/" + devStack
					facts[key] = regexp.MustCompile(`[0-9a-f]{64}`).ReplaceAll(facts[key], []byte(strings.Repeat("1", 64)))
				})
				w.gate(0)
			})
			w.git("checkout", sides[0])
			w.conflict("merge", sides[1])
			w.take("--ours", bazelLock)
			w.relock()
			w.commit()
			w.lock(0, "--check", "--base=refs/heads/"+sides[1])
			w.expectMentions(w.read(bazelLock), map[string]int{`"stack/`: 0})
			w.expectStack(devStack, "4.0.0")
			w.expectStack(prodStack, "4.0.0")
		})
	}
}
