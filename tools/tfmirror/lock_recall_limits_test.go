package main

import (
	"path"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
)

// newSharingTeam has widget and net in a library, at 1.1.0 for dev and at 1.0.0 for prod. 1.2.0 has been published since.
func newSharingTeam(t *testing.T) *team {
	w := newTrialTeam(t, "main.tf", callLibrary+localBackend)
	w.lock(0, "--upgrade", "--root=//dev")
	w.commit()
	w.publishWidgetAndNet("1.2.0")
	return w
}

func (w *team) lockAndCommit(args ...string) {
	w.Helper()
	w.lock(0, args...)
	w.commit()
}

// The upgrade drops dev's pin of 1.1.0, after which mirror_json does not name dev for net. An earlier commit still has that pin.
func TestDroppedPinIsNotRecalled(t *testing.T) {
	t.Parallel()
	for name, edit := range map[string]func(*team){
		"the directory is restored": func(w *team) {
			w.remove("dev")
			w.lockAndCommit()
			w.git("checkout", "HEAD^", "--", "dev")
		},
		"the library is renamed": func(w *team) {
			w.move("library", "common")
			w.replace("dev/main.tf", "../library", "../common")
			w.replace("prod/main.tf", "../library", "../common")
		},
		"the call moves into the directory": func(w *team) { w.root("dev", "widget", "~> 1.0", "net", "~> 1.0") },
	} {
		t.Run(name, func(t *testing.T) {
			w := newSharingTeam(t)
			w.lockAndCommit("--upgrade")
			edit(w)
			w.relock()
			w.expectOnlyVersion("dev", "net", "1.2.0")
			w.expectOnlyVersion("prod", "net", "1.2.0")
		})
	}
}

func TestCallThatWasInALibraryHasNotBeenAway(t *testing.T) {
	w := newAheadTeam(t)
	call := w.read("prod/net.tf")
	w.write("library/net.tf", call)
	w.write("prod/net.tf", callLibrary)
	w.lockAndCommit()
	w.lockAndCommit("--upgrade")
	w.remove("library")
	w.write("prod/net.tf", call)
	w.relock()
	w.expectOnlyVersion("prod", "net", "1.2.0")
}

func TestRestoredCallOfALibraryHasTheVersionOfEachCaller(t *testing.T) {
	w := newSharingTeam(t)
	w.write("library/main.tf", needs("widget", "~> 1.0"))
	w.lockAndCommit()
	w.git("checkout", "HEAD^", "--", "library")
	w.relock()
	for dir, version := range versionOfEnvironment {
		w.expectOnlyVersion(dir, "net", version)
	}
}

func TestRestoredCallerOfALibraryHasItsVersions(t *testing.T) {
	t.Parallel()
	for name, isCommitted := range map[string]bool{"committed": true, "uncommitted": false} {
		t.Run(name, func(t *testing.T) {
			w := newSharingTeam(t)
			before := w.git("rev-parse", "HEAD")
			w.remove("dev")
			if w.lock(0); isCommitted {
				w.commit()
			}
			w.git("checkout", before, "--", "dev")
			w.relock()
			for dir, version := range versionOfEnvironment {
				w.expectOnlyVersion(dir, "net", version)
				w.expectOnlyVersion(dir, "widget", version)
			}
		})
	}
}

func TestRestoredDirectoryHasTheVersionOfEachCall(t *testing.T) {
	w := newAheadTeam(t)
	w.write("dev/old.tf", moduletest.Call("old", sourceNamed("net"), "1.0.0"))
	w.lockAndCommit()
	w.replace("dev/old.tf", "1.0.0", ">= 1.0.0")
	w.lockAndCommit()
	w.remove("dev")
	w.lockAndCommit()
	w.git("checkout", "HEAD^", "--", "dev")
	w.relock()
	w.expectSame("dev", map[string]string{"net": "1.1.0", "old": "1.0.0", "widget": "1.1.0"}, w.servedVersions("dev"))
}

func TestSyncRecallsVersions(t *testing.T) {
	testtools.Long(t)
	t.Parallel()
	for name, c := range map[string]struct {
		removed, restored string
		locksFirst        bool
	}{
		"directory":                        {"dev", "dev", false},
		"directory without its BUILD file": {"dev", "dev/*.tf", false},
		"call":                             {"dev/net.tf", "dev/net.tf", false},
		"call, with the lock target first": {"dev/net.tf", "dev/net.tf", true},
		"call of prod":                     {"prod/net.tf", "prod/net.tf", false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTeam(t)
			w.publishWidgetAndNet("1.0.0")
			for dir := range versionOfEnvironment {
				w.root(dir, "widget", "~> 1.0")
				w.write(dir+"/net.tf", moduletest.Call("net", sourceNamed("net"), "~> 1.0"))
			}
			w.sync(0)
			w.publishWidgetAndNet("1.1.0")
			w.lockAndCommit("--upgrade", "--root=//dev/...")
			w.publishWidgetAndNet("1.2.0")
			w.remove(c.removed)
			w.sync(0)
			w.commit()
			w.git("checkout", "HEAD^", "--", c.restored)
			if c.locksFirst {
				w.lock(0)
			}
			out := w.sync(0)
			if c.restored != "dev" && !c.locksFirst {
				w.expectMentions(out, map[string]int{"net/aws, and gets " + versionOfEnvironment[path.Dir(c.restored)] + " from an earlier commit": 1})
			}
			w.settled()
			w.expect("dev", "net:1.1.0 widget:1.1.0")
			w.expect("prod", "net:1.0.0 widget:1.0.0")
		})
	}
}

func TestRestoredProviderHasItsVersionAfterPruning(t *testing.T) {
	w := newAheadTeam(t)
	w.write("dev/main.tf", localBackend)
	w.lockAndCommit()
	w.lockAndCommit("--prune")
	w.git("checkout", "HEAD^^", "--", "dev")
	w.relock()
	w.expectWidgetAndNet("dev", "1.1.0")
	w.expectWidgetAndNet("prod", "1.0.0")
}

// The commit has the old lock again, so no run has looked at the history. The base has net only for dev, at a newer version.
func TestRevertedRemovalIsNoDowngrade(t *testing.T) {
	w := newAheadTeam(t)
	w.remove("prod/net.tf")
	w.lockAndCommit()
	w.git("tag", "base")
	w.git("revert", "--no-edit", "HEAD")
	w.passesGate()
	w.expectWidgetAndNet("prod", "1.0.0")
}

// Each history ends with dev at the version that an upgrade has given it, although an earlier commit has an older one under its name.
func TestRecallUndoesNoUpgrade(t *testing.T) {
	t.Parallel()
	for name, history := range map[string]func(w *team, call string){
		"a directory takes the name of a deleted one": func(w *team, _ string) {
			w.remove("dev")
			w.lockAndCommit()
			w.lockAndCommit("--upgrade")
			w.move("prod", "dev")
		},
		"the call was in a library that had it already": func(w *team, call string) {
			w.lockAndCommit("--upgrade=" + sourceNamed("net") + ":1.1.0")
			w.write("library/net.tf", call)
			w.write("prod/net.tf", callLibrary)
			w.lockAndCommit()
			w.write("dev/net.tf", callLibrary)
			w.lockAndCommit()
			w.lockAndCommit("--upgrade")
			w.write("dev/net.tf", call)
		},
		"the upgrade is not committed": func(w *team, call string) {
			w.lock(0, "--upgrade")
			w.remove("dev/net.tf")
			w.lock(0)
			w.write("dev/net.tf", call)
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newAheadTeam(t)
			history(w, w.read("dev/net.tf"))
			w.relock()
			w.expectWidgetAndNet("dev", "1.2.0")
		})
	}
}
