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

func TestSyncRecallsVersions(t *testing.T) {
	testtools.Long(t)
	t.Parallel()
	for name, c := range map[string]struct {
		removed, restored string
		locksFirst        bool
	}{
		"directory":                        {"dev", "dev", false},
		"directory without its BUILD file": {"dev", "dev/*.tf*", false},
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
			if c.removed != "dev" && !c.locksFirst {
				w.expectMentions(out, map[string]int{"net/aws, and gets " + versionOfEnvironment[path.Dir(c.restored)] + " from its removed block": 1})
			}
			w.settled()
			w.expect("dev", "net:1.1.0 widget:1.1.0")
			w.expect("prod", "net:1.0.0 widget:1.0.0")
		})
	}
}

// The base has net only for dev, at a newer version.
func TestRevertedRemovalIsNoDowngrade(t *testing.T) {
	w := newAheadTeam(t)
	w.remove("prod/net.tf")
	w.lockAndCommit()
	w.git("tag", "base")
	w.git("revert", "--no-edit", "HEAD")
	w.passesGate()
	w.expectWidgetAndNet("prod", "1.0.0")
}
