package main

import (
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
)

// combinations are the ways to combine the branches main and topic, starting on topic. Each may stop at a conflict.
var combinations = map[string]func(w *team){
	"rebase": func(w *team) { _, _ = w.tryGit("rebase", "main") },
	"merge":  func(w *team) { _, _ = w.tryGit("merge", "--no-edit", "main") },
	"squash": func(w *team) {
		w.git("checkout", "main")
		_, _ = w.tryGit("merge", "--squash", "topic")
	},
	"committed squash": func(w *team) {
		w.git("checkout", "main")
		w.git("merge", "--squash", "topic")
		w.commit()
	},
}

func TestRenameKeepsAnUpgradeOfABranch(t *testing.T) {
	testtools.Long(t)
	t.Parallel()
	for name, combine := range combinations {
		t.Run(name, func(t *testing.T) {
			w := newBranchTeam(t, "ahead", "dev")
			tried := w.advance("tried")
			w.upgradeTo("newest", "ahead")
			w.commit()
			w.diverge(func() { w.lock(0, "--upgrade="+w.source+":"+tried, "--root=//dev") }, func() { w.move("dev", "test") })
			combine(w.team)
			w.expectSame("conflicts", "", w.git("diff", "--name-only", "--diff-filter=U"))
			w.expectCommits("ahead:newest prod:old test:tried")
		})
	}
}

func TestDeletionBesideANewDirectoryIsNoRename(t *testing.T) {
	testtools.Long(t)
	w := newBranchTeam(t, "ahead", "dev")
	w.upgradeTo("tried", "ahead", "dev")
	w.commit()
	w.advance("tip")
	w.callRef("new", "main")
	w.remove("dev")
	w.lock(0)
	w.expectCommits("ahead:tried new:tip prod:old")
}

func TestRenameKeepsARollback(t *testing.T) {
	testtools.Long(t)
	t.Parallel()
	for name, combine := range combinations {
		t.Run(name, func(t *testing.T) {
			w := newBystanderTeam(t)
			w.publish("widget", "1.0.5")
			w.diverge(func() { w.upgrade("widget:1.0.5", "--root=//prod") }, func() { w.move("prod", "live") })
			combine(w)
			w.lock(0, "--check")
			w.expectOnlyVersion("live", "widget", "1.0.5")
			w.expectUnmovedBystanders()
		})
	}
}

// Git takes the new file for the deleted one, and a squash does not record which side has added it.
func TestAddedDirectoryGetsNoUpgradeOfADeletedOne(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"rebase", "merge", "squash"} {
		t.Run(name, func(t *testing.T) {
			w := newPatternTeam(t)
			w.root("old", "widget", "~> 1.0")
			w.root("prod", "widget", "~> 1.0")
			w.lock(0)
			w.commit()
			w.publish("widget", "1.1.0")
			w.diverge(func() { w.upgrade("widget", "--root=//old") }, func() {
				w.root("new", "widget", ">= 1.0")
				w.lock(0)
				w.git("rm", "-r", "old")
				w.lock(0)
			})
			combinations[name](w)
			w.expectMentions(w.read("new/locked.tfversions"), map[string]int{"<<<<<<<": 1})
			w.lock(0)
			w.expect("new", "widget:1.0.0")
			w.expect("prod", "widget:1.0.0")
		})
	}
}
