package main

import (
	"os"
	"testing"

	"rules_tf_mirror/tools/internal/format/fact"
)

// lockBelow runs a lock target that has only a name, outside the top package. The macro gives it no defaults.
func (w *team) lockBelow(code int, args ...string) string {
	w.Helper()
	w.helperEnv = []string{"NO_COLOR=1"} // in this process, the advice of all other tests would name the target
	return w.helper(code, w.evaluate(), append([]string{"lock", "--manifest=-", "--target=//tf:providers_lock"}, args...)...)
}

// expectUnwritten checks that some commands change neither the lock file nor providers.json.
func (w *team) expectUnwritten(commands func()) {
	w.Helper()
	before := w.read(bazelLock) + w.read("providers.json")
	commands()
	if after := w.read(bazelLock) + w.read("providers.json"); after != before {
		w.Errorf("the locked versions have changed from\n%s\nto\n%s", before, after)
	}
}

func TestTargetThatReadsNoDirectoryFails(t *testing.T) {
	w := newPatternTeam(t)
	bothFail := func() {
		w.lockBelow(2)
		w.lockBelow(2, "--check")
	}
	w.root("live", "widget", "~> 1.0")
	w.expectUnwritten(bothFail) // nothing is locked yet

	w.relock()
	w.expectUnwritten(bothFail) // it could not notice a new requirement

	w.must(os.Remove(w.path("providers.json")))
	w.must(os.RemoveAll(w.path("live")))
	w.expectUnwritten(bothFail) // as after replacing a hand-written list with mirror_json

	w.write("providers.json", `["`+sourceNamed("widget")+`:~> 1.0"]`)
	w.lockBelow(0)
	w.lockBelow(0, "--check")
}

func TestTargetForLockFilesRemovesNoProvider(t *testing.T) {
	w := newPatternTeam(t)
	w.root("live", "widget", "~> 1.0")
	w.relock()
	lockFile := "--dependency-lock=" + w.path("live/.terraform.lock.hcl")
	w.lockBelow(0, lockFile)
	w.must(os.Remove(w.path("providers.json")))
	w.expectUnwritten(func() { w.lockBelow(2, lockFile) })
}

func TestPatternThatMatchesNothingRemovesNoProvider(t *testing.T) {
	w := newPatternTeam(t)
	w.write("BUILD.bazel", "")
	w.requirements = []string{"live/..."}
	w.root("live/prod", "widget", "~> 1.0")
	w.relock()
	w.commit()
	w.git("mv", "live", "infra")
	w.expectUnwritten(func() {
		w.lock(2)
		w.lock(2, "--check")
	})

	w.must(os.RemoveAll(w.path("infra")))
	w.requirements = []string{"..."}
	w.relock()
	w.lock(0, "--prune")
	if facts := w.facts(); facts["verified/"+sourceNamed("widget")+"/1.0.0"] != nil {
		t.Errorf("the provider of the deleted directory is still locked: %v", facts)
	}
}

func TestTargetThatWritesAnUnreadFileFails(t *testing.T) {
	w := newPatternTeam(t)
	w.root("tf/live", "widget", "~> 1.0")
	run := func(code int, request *fact.Request, args ...string) {
		gather := []string{"lock", "--manifest=-", "--gather", w.path("tf/providers.json"), "--requirement", w.path("tf/...")}
		w.helper(code, request, append(gather, args...)...)
	}
	request := w.evaluate()
	request.EntryFiles = []string{"providers.json"}
	w.expectUnwritten(func() {
		run(2, request)
		run(2, request, "--check")
	})

	w.write("tf/MODULE.bazel", "") // whose own tf.download names the file
	run(0, request, "--dry-run")
	w.must(os.Remove(w.path("tf/MODULE.bazel")))

	request.OtherMirrorJSON = []string{"tf/providers.json"}
	run(0, request, "--dry-run")

	request.MirrorJSON, request.OtherMirrorJSON = "tf/providers.json", nil
	run(0, request)
}

func TestSyncWritesNoDefaultMirrorJSON(t *testing.T) {
	w := newPatternTeam(t)
	const rule = `load("@rules_tf_mirror//tf:defs.bzl", "tf_providers_lock")

tf_providers_lock(
    name = "providers_lock",
    requirements = ["live/..."],
)
`
	w.write("BUILD.bazel", rule)
	w.root("live/prod", "widget", "~> 1.0")
	w.sync(0)
	w.expectSame("BUILD.bazel", rule, w.read("BUILD.bazel"))
	w.settled()
}

func TestWorkspaceWithoutDirectoriesNeedsNoFile(t *testing.T) {
	w := newPatternTeam(t)
	w.lockBelow(0, "--check")
	w.lockBelow(0)
	w.lock(0, "--check")
	w.commit()
	w.expectMentions(w.relock(), map[string]int{"providers.json": 0})
	if _, err := os.Stat(w.path("providers.json")); err == nil {
		t.Errorf("the target has written providers.json: %s", w.read("providers.json"))
	}
}

// A workspace with only tf.module tags has no list, so it gets the default providers.json.
func TestModuleTagsKeepTheirVersions(t *testing.T) {
	for _, constraint := range []string{"~> 1.0", ">= 1.0", ""} {
		t.Run(constraint, func(t *testing.T) {
			w := newPatternTeam(t)
			w.publish("net", "1.0.0")
			run := func(args ...string) {
				request := w.evaluate()
				request.Modules = append(request.Modules, fact.Module{Source: sourceNamed("net"), Version: "~> 1.0"})
				w.helper(0, request, args...)
			}
			run("lock", "--manifest=-")
			w.root("live", "net", constraint)
			w.commit()
			w.publish("net", "1.1.0")
			run(w.lockCommand()...)
			w.expect("live", "net:1.0.0")
			run(w.lockCommand("--check", "--base=HEAD")...)
		})
	}
}
