package main

import (
	"os"
	"slices"
	"testing"

	"rules_tf_mirror/tools/internal/mirror/moduletest"
	"rules_tf_mirror/tools/internal/serve/stage"
)

// move renames a root's directory.
func (w *team) move(old, now string) {
	w.must(os.MkdirAll(w.path(now+"/.."), 0o755))
	w.must(os.Rename(w.path(old), w.path(now)))
	if i := slices.Index(w.requirements, old); i >= 0 {
		w.requirements[i] = now
	}
}

func TestPinsSurviveRenames(t *testing.T) {
	inEachSetup(t, func(w *team) {
		w.upgrade("net", "--root=//dev")
		for _, dir := range []string{"dev", "prod"} {
			w.replace(dir+"/main.tf", `module "net"`, `module "first"`)
			w.expectChanges(w.update())
		}
		w.expect("dev", "first:1.1.0 widget:1.0.0")
		w.expect("prod", "first:1.0.0 widget:1.0.0")
		if !w.usesSync() {
			return
		}
		// The list of a root with two versions does not tell which call has which.
		w.write("dev/second.tf", moduletest.Call("second", sourceNamed("net"), "1.0.0"))
		w.write("prod/second.tf", moduletest.Call("second", sourceNamed("net"), "1.1.0"))
		w.update()
		for _, dir := range []string{"dev", "prod"} {
			w.replace(dir+"/BUILD.bazel", `name = "tf"`, `name = "eu"`)
			w.expectChanges(w.update())
		}
		w.expect("dev:eu", "first:1.1.0 second:1.0.0 widget:1.0.0")
		w.expect("prod:eu", "first:1.0.0 second:1.1.0 widget:1.0.0")
	})
}

func TestPinsMoveWithDirectories(t *testing.T) {
	inEachSetup(t, func(w *team) {
		w.lock(0, "--upgrade", "--root=//dev")
		w.commit()
		w.move("dev", "live/dev")
		w.move("prod", "live/prod")
		if !w.usesSync() { // no rule has the versions
			w.lock(codeInput)
			w.expectChanges(w.lock(0, "--json", "--moved=dev=live/dev", "--moved=prod=live/prod"))
		}
		w.expectChanges(w.update())
		w.expect("live/dev", "net:1.1.0 widget:1.1.0")
		w.expect("live/prod", "net:1.0.0 widget:1.0.0")
		gate := []string{"--check", fromMain, "--forbid-downgrade", "--json"}
		if !w.usesSync() {
			gate = append(gate, "--moved=dev=live/dev", "--moved=prod=live/prod")
		}
		w.expectChanges(w.lock(0, gate...))
		w.upgrade("widget:1.0.0")
		w.lock(codeDifference, gate...)
	})
}

func TestPinsOfMovedDirectoryInMerge(t *testing.T) {
	inEachSetup(t, func(w *team) {
		w.publish("widget", "1.0.5")
		w.diverge(func() { w.upgrade("widget") }, func() {
			w.move("prod", "production")
			w.update()
			w.upgrade("widget:1.0.5", "--root=//production")
		})
		_, _ = w.tryGit("merge", "--no-commit", "main") // may conflict
		w.must(os.RemoveAll(w.path("prod")))            // where Git has not recognized the move
		w.git("checkout", "HEAD", bazelLock, "production")
		w.take("--theirs", "dev/"+stage.LockFile)
		if !w.usesSync() {
			w.lock(0, "--moved=prod=production")
		}
		w.update()
		w.expect("production", "net:1.0.0 widget:1.1.0")
	})
}

// Both calls allow both versions, so the root's list does not tell which has which.
func TestPinsOfTwoCalls(t *testing.T) {
	w := newTeam(t).start()
	w.write("prod/second.tf", moduletest.Call("second", sourceNamed("net"), ">= 1.1"))
	w.update()
	w.write("prod/second.tf", moduletest.Call("second", sourceNamed("net"), "~> 1.0"))
	w.update()
	w.move("prod", "production")
	w.expectChanges(w.update())
	w.replace("production/second.tf", `"second"`, `"other"`)
	w.expectChanges(w.update())
	w.root("production", "widget", "~> 1.0")
	w.write("production/call.tf", callLibrary)
	w.write("library/main.tf", needs("net", ">= 1.0.0"))
	w.expectChanges(w.update())
	w.expect("production", "library.net:1.0.0 other:1.1.0 widget:1.0.0")

	// Without mirror_json nothing tells, and the loss is reported.
	w.replace("library/main.tf", ">= 1.0.0", "~> 1.0")
	w.update()
	w.must(os.Remove(w.path("providers.json")))
	w.expectChanges(w.update(), "//production:tf 1.1.0 1.0.0 mirror")
}

func TestRenamedFileNeedsNoUpdate(t *testing.T) {
	inEachSetup(t, func(w *team) {
		w.upgrade("net", "--root=//dev")
		w.commit()
		before := w.read("providers.json")
		w.git("mv", "prod/main.tf", "prod/versions.tf")
		w.settled()
		if w.update(); w.read("providers.json") != before {
			w.Errorf("providers.json has changed:\n%s", w.read("providers.json"))
		}
		w.replace("prod/versions.tf", "~> 1.0", ">= 1.0")
		w.expectChanges(w.update())
		w.expect("prod", "net:1.0.0 widget:1.0.0")
	})
}
