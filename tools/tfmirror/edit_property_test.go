package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/lock/locktarget"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
	"rules_tf_mirror/tools/internal/mirror/table"
)

var (
	editedPromotions    = flag.Int("edited-promotions", 2, "how many environments TestEditedPromotions generates")
	editedPromotionSeed = flag.Uint64("edited-promotion-seed", 1, "the seed of the first")
)

// TestEditedPromotions promotes services with random ranges, exact versions, tags, commits and branches. Nothing in dev
// corresponds to prod/legacy.
func TestEditedPromotions(t *testing.T) {
	t.Parallel()
	for seed := *editedPromotionSeed; seed < *editedPromotionSeed+uint64(*editedPromotions); seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			w, services := newTagTeam(t, "v1.1.0", "v2.0.0"), []string{"a", "b", "c", "d"}
			w.generateEnvironments(rand.New(rand.NewPCG(seed, 0)), services)
			before := w.files()

			preview := w.lock(0, append(promoteWithEdits, "--json", "--dry-run")...)
			w.expectSame("files after a dry run", before, w.files())
			w.expectSame("the report of the real run", preview, w.lock(0, append(promoteWithEdits, "--json")...))
			var report locktarget.LockJSON
			w.must(json.Unmarshal([]byte(preview), &report))
			w.expectNoMajorEdit("prod/legacy", report)
			t.Logf("%d edits, %d not taken", len(report.Edits), len(report.HeldBack))
			for _, service := range services {
				w.expectEqualOrListed(service, report.HeldBack)
			}
			w.lock(0, "--check", "--base=HEAD", "--forbid-downgrade")

			after := w.files()
			w.lock(0, promoteWithEdits...)
			w.expectSame("files after a second run", after, w.files())
			mayChange := func(name, _ string) bool { return strings.HasPrefix(name, "prod/") || !strings.Contains(name, "/") }
			maps.DeleteFunc(before, mayChange)
			maps.DeleteFunc(after, mayChange)
			w.expectSame("the files of other directories", before, after)
		})
	}
}

// generateEnvironments locks and commits dev, prod and staging. Only dev is upgraded, and then more is published.
func (w *gitTeam) generateEnvironments(random *rand.Rand, services []string) {
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	constraint := func() string {
		return pick("1.0.0", "1.0.0", "= 1.1.0", "2.0.0", "~> 1.0.0", "~> 1.0", "~> 2.0", ">= 1.0", ">= 1.0, != 1.1.0", "< 2.0")
	}
	for _, version := range []string{"1.0.0", "1.1.0", "2.0.0"} {
		w.publish("widget", version)
		w.publish("gadget", version)
		w.publish("net", version, needs("gadget", "~> "+version))
		w.publish("subnet", version)
	}
	w.write("library/main.tf", needs("subnet", "1.0.0"))
	generate := func(dir string) {
		ref := pick("v1.0.0", "v1.0.0", "v1.1.0", "v2.0.0", "main", w.first)
		shared := pick(moduletest.Call("subnet", sourceNamed("subnet"), constraint()), moduletest.Call("library", "../../library", ""))
		w.write(dir+"/main.tf",
			needs("widget", constraint(), "net", constraint())+moduletest.Call("shared", sourceAt(ref), "")+shared+localBackend)
	}
	for _, service := range services {
		for _, env := range []string{"dev", "prod", "staging"} {
			generate(env + "/" + service)
		}
	}
	generate("prod/legacy")
	// Every counterpart has a new major version of this module, which only the namesakes may get.
	w.publish("extranet", "1.0.0")
	w.publish("extranet", "2.0.0")
	for _, service := range services {
		w.write("dev/"+service+"/extra.tf", moduletest.Call("extranet", sourceNamed("extranet"), "2.0.0"))
	}
	for _, service := range append(services, "legacy") {
		w.write("prod/"+service+"/extra.tf", moduletest.Call("extranet", sourceNamed("extranet"), pick("1.0.0", "~> 1.0")))
	}
	w.lock(0)
	w.push("second")
	w.tryHelper(w.evaluate(), w.lockCommand("--upgrade="+sourceAt("main"), "--root=//dev/...")...) // dev may not follow it
	w.lock(0, "--upgrade", "--root=//dev/...")
	w.commit()
	w.repository.Tag("v2.1.0", w.push("third"))
	w.publish("widget", "2.1.0")
	w.publish("gadget", "2.1.0")
}

// expectNoMajorEdit requires that a directory's counterparts are a guess, and that each of its edits keeps the major version.
func (w *team) expectNoMajorEdit(dir string, report locktarget.LockJSON) {
	w.Helper()
	for _, pair := range report.Counterparts {
		w.expectSame("whether the counterparts of "+pair.Directory+" are a guess", pair.Directory == dir, pair.IsGuess)
	}
	major := regexp.MustCompile(`\d+\.`).FindString
	for _, edit := range report.Edits {
		if slices.Contains(edit.Dirs, dir) && (major(edit.Old) == "" || major(edit.Old) != major(edit.New)) {
			w.Errorf("%s has no namesake, and gets the edit %+v", dir, edit)
		}
	}
}

// expectEqualOrListed requires that --table marks exactly what a promotion has listed as not taken.
func (w *team) expectEqualOrListed(service string, left []locktarget.HeldBack) {
	w.Helper()
	var compared table.Table
	w.must(json.Unmarshal([]byte(w.lock(0, "--table", "--json", "--root=//dev/"+service, "--root=//prod/"+service)), &compared))
	if len(compared.Rows) < 5 {
		w.Fatalf("the table of %s has %d rows", service, len(compared.Rows))
	}
	for _, row := range compared.Rows {
		isListed := func(h locktarget.HeldBack) bool {
			return strings.HasPrefix(h.Source, row.Source) && slices.Contains(h.Dirs, "prod/"+service)
		}
		if row.Differs != slices.ContainsFunc(left, isListed) {
			w.Errorf("%s in %s: --table has %+v, but the promotion has left %+v\n%s%s", row.Source, service, row.Cells, left,
				w.read("dev/"+service+"/main.tf"), w.read("prod/"+service+"/main.tf"))
		}
	}
}
