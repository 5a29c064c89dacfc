package main

import (
	"fmt"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
)

var gadgetRange = "resolve/" + sourceNamed("gadget") + "/~> 1.0"

// newRecordTeam has committed four directories. dev, prod and a hand-written range of gadget have 1.1.0. behind has 1.0.0, and ahead
// 1.2.0. 1.3.0 is the newest release. The result is the lockfile of the first commit, in which all had 1.0.0.
func newRecordTeam(t *testing.T) (w *team, firstLockfile string) {
	w = newTeam(t)
	w.write("BUILD.bazel", patternRule)
	w.write("providers.json", fmt.Sprintf(`["%s:~> 1.0", "%[1]s:1.0.0"]`, sourceNamed("gadget")))
	release := func(version string) {
		w.publish("gadget", version)
		w.publish("widget", version)
		w.publish("subnet", version)
		w.publish("net", version, needs("subnet", "~> 1.0"))
	}
	release("1.0.0")
	for _, dir := range []string{"ahead", "behind", "dev", "prod"} {
		w.root(dir, "widget", "~> 1.0", "net", "~> 1.0")
	}
	w.lock(0)
	w.commit()
	firstLockfile = w.read(bazelLock)
	release("1.1.0")
	w.lock(0, "--upgrade")
	for _, name := range []string{"widget", "net", "subnet"} {
		w.upgrade(name+":1.0.0", "--root=//behind")
	}
	release("1.2.0")
	w.lock(0, "--upgrade", "--root=//ahead")
	w.commit()
	release("1.3.0")
	return w, firstLockfile
}

func (w *team) expectAll(dir, version string) {
	w.Helper()
	w.expect(dir, fmt.Sprintf("net:%s net.subnet:%[1]s widget:%[1]s", version))
}

// lockWithoutRecording runs the lock target as with --lockfile_mode=off.
func (w *team) lockWithoutRecording(code int, args ...string) string {
	w.Helper()
	return w.helper(code, w.manifest(), w.lockCommand(args...)...)
}

func TestLostLockfileChangesNoVersion(t *testing.T) {
	w, first := newRecordTeam(t)
	w.expectSame("record", fact.Decisions{gadgetRange: "1.1.0"}, w.decisions())
	for _, lockfile := range []string{first, emptyBazelLock} {
		w.write(bazelLock, lockfile)
		w.lockWithoutRecording(codeDifference, "--check", "--base=HEAD")
		w.expectChanges(w.lockWithoutRecording(0, "--json"))
		w.expectSame("changes after the lock target", "", w.git("diff"))

		w.write(bazelLock, lockfile)
		w.expectAll("prod", "1.1.0")
		w.expectAll("behind", "1.0.0")
		w.expectAll("ahead", "1.2.0")
		w.expectSame("changes after the extension", "", w.git("diff"))
	}
}

// Both versions have their packages, so only the comparison with the record can fail.
func TestCheckFailsIfTheLockfileSelectsAnotherVersion(t *testing.T) {
	w, _ := newRecordTeam(t)
	w.editFacts(func(facts fact.Facts) {
		facts.Set(gadgetRange, fact.Selection{Version: "1.0.0"})
	})
	w.commit()
	w.lockWithoutRecording(codeDifference, "--check", "--base=HEAD")
	w.helper(codeDifference, w.manifest(), "sync", "--manifest=-", "--check")
	w.evaluate()
	w.expectSame("gadget", "1.1.0", w.facts().Decision(gadgetRange))
}

func TestRecordedVersionThatCannotBeFetchedHasNoSubstitute(t *testing.T) {
	w, first := newRecordTeam(t)
	record := w.decisions()
	w.write(bazelLock, first)
	w.forbids = func(url string) bool { return strings.Contains(url, "1.1.0") }
	w.lock(codeNetwork)
	w.expectSame("record", record, w.decisions())
	w.expectSame("decisions that the lockfile contradicts", 0, len(record.Overruled(w.facts())))

	w.forbids = nil
	w.lock(0)
	w.expectSame("changes", "", w.git("diff"))
}

func TestLostRecordIsWrittenAgain(t *testing.T) {
	w, _ := newRecordTeam(t)
	locked := w.stored()
	w.dropRecord()
	w.commit()
	w.reg.Reset()
	w.gate(codeDifference)
	w.expectChanges(w.lock(0, "--json"))
	w.expectSame("requests", 0, len(w.reg.Requests()))
	w.expectSame("files", locked, w.stored())
	w.gate(0)
}

func TestCheckOfAnEditedRecord(t *testing.T) {
	w, _ := newRecordTeam(t)
	locked := w.read("providers.json")
	w.write("providers.json", strings.Replace(locked, "[", `[{"locked": "resolve/`+sourceNamed("gizmo")+`/~> 1.0", "version": "1.0.0"},`, 1))
	w.gate(0) // nothing uses that element
	w.lock(0)
	w.expectSame("the file after a lock", locked, w.read("providers.json"))

	w.replace("providers.json", "gadget/~> 1.0", "gadget/>= 1.0")
	w.gate(codeDifference) // the entry's version is not recorded
	w.expectChanges(w.lock(0, "--json"))
	w.expectSame("the file after a lock", locked, w.read("providers.json"))
}

func TestRecordedCommitDoesNotUnlockAnArchive(t *testing.T) {
	w, _ := newRecordTeam(t)
	url := "https://" + host + "/dns.tar.gz"
	w.reg.Host(host).File("/dns.tar.gz", registry.Files{"main.tf": ""}.TarGz())
	w.write("prod/dns.tf", moduletest.Call("dns", url, ""))
	w.lock(0)
	w.commit()
	element := `{"locked": "` + fact.ModulePackageKey(url) + `", "commit": "` + strings.Repeat("a", 40) + `"}`
	w.write("providers.json", strings.Replace(w.read("providers.json"), "[", "["+element+",", 1))
	w.lockWithoutRecording(codeDifference, "--check", "--base=HEAD")

	w.reg.Host(host).File("/dns.tar.gz", registry.Files{"main.tf": "# other"}.TarGz())
	w.lock(0)
	w.expectSame("changes after the lock target", "", w.git("diff"))
	w.gate(0)
}

// Main gets its record while a branch, whose release writes none, upgrades. After a squash, no merge tells which side has changed what.
func TestUpgradeInTheEarlierFormatIsOffered(t *testing.T) {
	w, _ := newRecordTeam(t)
	recorded := w.read("providers.json")
	w.upgrade("gadget")
	w.write("providers.json", recorded)
	w.commit()

	checked, locked := w.lockWithoutRecording(codeDifference, "--check", "--base=HEAD"), w.lock(0)
	want := [][]string{{"--upgrade=" + sourceNamed("gadget") + ":1.3.0"}}
	for _, report := range []string{checked, locked} {
		w.expectSame("offered upgrades", want, offeredUpgrades(report))
		w.expectMentions(report, map[string]int{"has 1.3.0": 1, "has 1.1.0": 1})
	}
	w.expectMentions(checked, map[string]int{"--upgrade commands": 1})
	w.expectSame("record", fact.Decisions{gadgetRange: "1.1.0"}, w.decisions())

	w.expectSame("offers of the upgrade", 0, len(offeredUpgrades(w.lock(0, want[0]...))))
	w.expectSame("record", fact.Decisions{gadgetRange: "1.3.0"}, w.decisions())
	w.expectChanges(w.gate(0, "--json"), "MODULE.bazel 1.1.0 1.3.0 upgrade")
}

func TestRestoredProvidersFileUndoesNoUpgrade(t *testing.T) {
	w, _ := newRecordTeam(t)
	recorded := w.read("providers.json")
	w.upgrade("widget", "--root=//dev", "--root=//prod")
	w.write("providers.json", recorded)
	w.commit()
	w.lockWithoutRecording(codeDifference, "--check", "--base=HEAD")
	w.expectChanges(w.relock("--json"))
	w.expect("prod", "net:1.1.0 net.subnet:1.1.0 widget:1.3.0")
	w.expectAll("behind", "1.0.0")
	w.expectAll("ahead", "1.2.0")
}

func TestUpgradeInTheEarlierFormatIsOfferedBesideAForgottenLock(t *testing.T) {
	w, _ := newRecordTeam(t)
	recorded := w.read("providers.json")
	w.upgrade("gadget")
	w.write("providers.json", recorded)
	w.root("new", "widget", "~> 1.0")
	w.commit()

	checked := w.lockWithoutRecording(codeDifference, "--check", "--base=HEAD")
	w.expectSame("offers of the upgrade", 1, len(offeredUpgrades(checked)))
	w.expectMentions(checked, map[string]int{"out of date": 1, "--upgrade commands": 1})
}

func TestMergeKeepsAnUpgradeInTheEarlierFormat(t *testing.T) {
	w, _ := newRecordTeam(t)
	w.dropRecord()
	w.commit()
	w.diverge(func() { w.lock(0) }, func() {
		w.upgrade("gadget")
		w.dropRecord()
	})
	w.git("merge", "main")
	w.lockWithoutRecording(codeDifference, "--check", fromMain)
	w.relock()
	w.expectSame("record", fact.Decisions{gadgetRange: "1.3.0"}, w.decisions())
	w.expectAll("prod", "1.1.0")
	w.expectAll("behind", "1.0.0")
	w.expectAll("ahead", "1.2.0")
}

// A second lock target, such as one for lock files, gathers nothing. The record would undo its upgrade.
func TestLockTargetWithoutRequirementsMaintainsTheRecord(t *testing.T) {
	w := newPatternTeam(t)
	w.write("providers.json", `["`+sourceNamed("widget")+`:~> 1.0"]`)
	key := "resolve/" + sourceNamed("widget") + "/~> 1.0"
	w.root("prod")
	w.lock(0)
	w.expectSame("record", fact.Decisions{key: "1.0.0"}, w.decisions())
	w.publish("widget", "1.1.0")
	w.helper(0, w.evaluate(), "lock", "--manifest=-", "--upgrade")
	w.expectSame("record", fact.Decisions{key: "1.1.0"}, w.decisions())
	w.lock(0, "--check")
}

// The extension checks only the shape of an element, so it would run the edited version.
func TestLockTargetWithoutRequirementsRejectsAnInvalidRecord(t *testing.T) {
	w := newPatternTeam(t)
	w.write("providers.json", `["`+sourceNamed("widget")+`:~> 1.0"]`)
	w.root("prod")
	w.lock(0)
	w.commit()
	manifest := w.evaluate()
	w.replace("providers.json", `"1.0.0"`, `"1.1.0"`)
	w.write("providers.json", strings.Replace(w.read("providers.json"), "[", `[{"locked": "x", "version": "1"},`, 1))
	w.expectMentions(w.helper(codeInput, manifest, "lock", "--manifest=-", "--check", "--base=HEAD"), map[string]int{"providers.json": 1})
	w.helper(codeInput, manifest, "lock", "--manifest=-", "--upgrade")
}

func TestLostLockfileChangesNoCommit(t *testing.T) {
	testtools.Long(t)
	w := newBranchTeam(t, "dev")
	first := w.read(bazelLock)
	w.advance("tried")
	w.lock(0, "--upgrade")
	w.advance("untried")
	w.lock(0, "--upgrade="+w.source, "--root=//dev")
	w.commit()
	w.advance("newest")
	for _, lockfile := range []string{first, emptyBazelLock} {
		w.write(bazelLock, lockfile)
		w.lockWithoutRecording(codeDifference, "--check", "--base=HEAD")
		w.lockWithoutRecording(0)
		w.expectSame("changes after the lock target", "", w.git("diff"))
		w.write(bazelLock, lockfile)
		w.expectCommits("dev:untried prod:tried")
	}
}

func TestRestoredProvidersFileChangesNoCommit(t *testing.T) {
	testtools.Long(t)
	w := newBranchTeam(t, "dev")
	tried := w.advance("tried")
	w.advance("own")
	w.lock(0, "--upgrade="+w.source, "--root=//dev")
	recorded := w.read("providers.json")
	w.lock(0, "--upgrade="+w.source+":"+tried, "--root=//prod")
	w.write("providers.json", recorded)
	w.commit()
	w.advance("newest")

	w.lockWithoutRecording(codeDifference, "--check", "--base=HEAD")
	w.relock()
	w.expectServed("prod", "tried")
	w.expectServed("dev", "own")
}

func TestRecordedCommitMustBelongToItsRef(t *testing.T) {
	testtools.Long(t)
	t.Parallel()
	for ref, move := range map[string]func(w *gitTeam) (now string){
		"v1": func(w *gitTeam) string {
			second := w.push("second")
			w.repository.Tag("v1", second)
			return second
		},
		"work": func(w *gitTeam) string { // a force push
			w.repository.Branch("work", w.first)
			return w.first
		},
	} {
		t.Run(ref, func(t *testing.T) {
			w := newGitTeam(t)
			w.repository.Branch("work", w.repository.Commit(registry.Files{"main.tf": "# work"}))
			w.adopt(ref)
			record := w.decisions()
			w.expectSame("record", fact.Decisions{fact.ModulePackageKey(w.source): w.locked().Commit}, record)
			now := move(w)
			w.write(bazelLock, emptyBazelLock)
			report := w.lock(codeRefused)
			w.expectSame("package", fact.ModulePackage{}, w.locked())
			w.expectSame("record", record, w.decisions())

			w.lock(0, offeredUpgrades(report)[0]...)
			w.expectSame("commit", now, w.locked().Commit)
			w.expectSame("record", fact.Decisions{fact.ModulePackageKey(w.source): now}, w.decisions())
		})
	}
}
