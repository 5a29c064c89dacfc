package main

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
	"rules_tf_mirror/tools/internal/mirror/resolution"
)

// In these tests, main has migrated a frozen sample and upgraded dev, while topic has kept the former format.

// formerUpgrades are the ways in which that format gives prod 1.1.0, with the version that they give tools.
var formerUpgrades = map[string]struct {
	upgrade func(*team)
	ofTools string
}{
	"pin": {func(w *team) { w.thaw("f867457c_promoted") }, "1.0.0"},
	"record": {func(w *team) {
		var elements string
		for _, key := range w.upgradeFormerEntries() {
			elements += `{"locked": "` + key + `", "version": "1.1.0"},`
		}
		w.write("providers.json", strings.Replace(w.read("providers.json"), "[", "["+elements, 1))
	}, "1.1.0"},
	"facts": {func(w *team) { w.upgradeFormerEntries() }, "1.1.0"},
}

func (w *team) upgradeFormerEntries() (keys []string) {
	keys = []string{"resolve/" + sourceNamed("widget") + "/~> 1.0", "module/resolve/" + sourceNamed("net") + "/~> 1.0"}
	w.editFacts(func(facts fact.Facts) {
		for _, key := range keys {
			facts.Set(key, fact.Selection{Version: "1.1.0"})
		}
	})
	return keys
}

func newMigratedTeam(t *testing.T, onTopic func(*team)) *team {
	w := newTeam(t)
	w.publishWidgetAndNet("1.0.0", "1.1.0", "1.2.0")
	w.thaw("f867457c")
	w.diverge(func() { w.lock(0, "--upgrade", "--root=//dev") }, func() { onTopic(w) })
	return w
}

func (w *team) expectBothUpgrades(ofTools string) {
	w.Helper()
	w.expectBoth(map[string]string{"dev": "1.2.0", "qa": "1.1.0", "prod": "1.1.0", "tools": ofTools})
	w.lock(0, "--check")
}

func TestBranchInTheFormerFormatKeepsItsUpgrades(t *testing.T) {
	t.Parallel()
	for kind, c := range formerUpgrades {
		for _, way := range []string{"topic merge main", "topic rebase main", "main merge --squash topic", "main rebase topic"} {
			t.Run(kind+" "+way, func(t *testing.T) {
				if kind != "pin" {
					testtools.Long(t)
				}
				w, words := newMigratedTeam(t, c.upgrade), strings.Fields(way)
				for _, side := range []string{"", "--ours", "--theirs"} {
					w.Log("providers.json:", side)
					w.git("checkout", words[0])
					w.conflict(words[1:]...)
					if w.take("--ours", bazelLock); side != "" {
						w.take(side, "providers.json")
					}
					w.lock(0)
					w.expectBothUpgrades(c.ofTools)
					w.git("add", "--all")
					w.git(words[1], "--quit")
					w.git("reset", "--hard")
				}
			})
		}
	}
}

// A web editor resolves the conflict, and runs no lock.
func TestCommittedMergeOfTheFormerFormatFailsTheCheck(t *testing.T) {
	t.Parallel()
	for kind, c := range formerUpgrades {
		for _, side := range []string{"--ours", "--theirs"} {
			t.Run(kind+" "+side, func(t *testing.T) {
				if kind != "pin" {
					testtools.Long(t)
				}
				w := newMigratedTeam(t, c.upgrade)
				w.conflict("merge", "main")
				w.take(side, "")
				w.commit()
				w.lock(codeDifference, "--check", fromMain)
				w.lock(0)
				w.expectBothUpgrades(c.ofTools)
			})
		}
	}
}

// No commit has the sides any more, so the check can only offer the versions in which the two formats differ.
func TestRebasedFormerFormatIsOfferedItsUpgrades(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"pin", "record"} {
		t.Run(kind, func(t *testing.T) {
			w := newMigratedTeam(t, formerUpgrades[kind].upgrade)
			w.conflict("rebase", "main")
			w.take("--theirs", "")
			w.git("add", "--all")
			w.git("rebase", "--continue")
			for _, flags := range offeredUpgrades(w.lock(codeDifference, "--check", fromMain)) {
				w.lock(0, flags...)
			}
			w.expectBothUpgrades(formerUpgrades[kind].ofTools)
		})
	}
}

// Main has no file for the new directory, and the kept providers.json may not name it.
func TestDirectoryThatIsAddedInTheFormerFormatKeepsItsPin(t *testing.T) {
	t.Parallel()
	for _, side := range []string{"--ours", "--theirs"} {
		t.Run(side, func(t *testing.T) {
			w := newMigratedTeam(t, func(w *team) {
				w.write("stage/main.tf", w.read("qa/main.tf"))
				for _, reason := range []string{`"qa/main.tf: ~> 1.0"`, `"qa/main.tf: module.net"`, `"pin of qa"`, `"pin of qa: module.net"`} {
					w.replace("providers.json", reason, reason+",\n      "+strings.Replace(reason, "qa", "stage", 1))
				}
			})
			w.conflict("rebase", "main")
			w.take(side, "")
			w.relock()
			w.expectBoth(map[string]string{"dev": "1.2.0", "qa": "1.1.0", "stage": "1.1.0", "prod": "1.0.0"})
		})
	}
}

// The file that main has written stays under the old name.
func TestDirectoryThatIsRenamedInTheFormerFormatKeepsItsVersions(t *testing.T) {
	w := newMigratedTeam(t, func(w *team) {
		w.move("dev", "trial")
		w.replace("providers.json", `"dev/`, `"trial/`)
		w.replace("providers.json", "pin of dev", "pin of trial")
	})
	w.conflict("-c", "merge.directoryRenames=false", "merge", "main")
	w.take("--ours", "")
	w.lock(codeInput)
	w.move(versionsOfDir("dev"), versionsOfDir("trial"))
	w.relock()
	w.expectBoth(map[string]string{"trial": "1.2.0", "qa": "1.1.0", "prod": "1.0.0"})
}

// That format does not name the callers of a shared module. The oracle is the same check against the migrated commit.
func TestBaseInTheFormerFormatHasItsOwnCalls(t *testing.T) {
	w := newTeam(t)
	w.publishWidgetAndNet("1.0.0", "1.1.0")
	w.thaw("f867457c")
	w.replace("tools/main.tf", localBackend, "")
	caller := moduletest.Call("tools", "../tools", "") + localBackend
	for _, dir := range []string{"drops", "keeps", "moves", "vanishes"} {
		w.write(dir+"/main.tf", caller)
	}
	w.write("gains/main.tf", localBackend)
	w.commit()
	former := w.git("rev-parse", "HEAD")
	w.lock(0)
	w.commit()
	w.write("gains/main.tf", caller)
	w.write("drops/main.tf", localBackend)
	w.move("moves", "moved")
	w.remove("vanishes")
	w.lock(0)

	for _, base := range []string{"HEAD", former} {
		var report struct{ Diff []resolution.Change }
		w.must(json.Unmarshal([]byte(w.lock(0, "--check", "--base="+base, "--forbid-downgrade", "--json")), &report))
		var got []string
		for _, c := range report.Diff {
			got = append(got, fmt.Sprint(c.Root, " ", c.Action, " ", c.Kind))
		}
		w.expectSame("changes since "+base, []string{
			"drops removed module", "drops kept provider", "gains added module", "gains added provider",
			"vanishes removed module", "vanishes removed provider",
		}, got)
	}
}
