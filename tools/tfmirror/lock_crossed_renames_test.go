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

// The entry for dev's pinned commit names dev even after the rename. extra and fx keep Git from finding a conflict.
func TestRenameOverAnUpgradeOfABranchIsAskedAbout(t *testing.T) {
	testtools.Long(t)
	t.Parallel()
	for name, combine := range combinations {
		t.Run(name, func(t *testing.T) {
			w := newBranchTeam(t, "ahead", "behind", "dev", "extra", "fx")
			old := w.locked().Commit
			w.upgradeTo("shared")
			w.lock(0, "--upgrade="+w.source+":"+old, "--root=//behind")
			tried := w.advance("tried")
			w.upgradeTo("newest", "ahead")
			w.commit()
			w.diverge(func() { w.lock(0, "--upgrade="+w.source+":"+tried, "--root=//dev") }, func() {
				w.move("dev", "test")
				w.lock(0, "--moved=dev=test")
			})
			combine(w.team)
			w.expectSame("conflicts", "", w.git("diff", "--name-only", "--diff-filter=U"))
			w.expectMentions(w.lock(codeInput), map[string]int{"--moved=dev=test": 1, "--deleted=dev": 1})
			w.lock(0, "--moved=dev=test")
			w.lock(0)
			w.expectCommits("ahead:newest behind:old extra:shared fx:shared prod:shared test:tried")
		})
	}
}

// new has been locked beside dev, so it is not dev under another name.
func TestDeletionOfADirectoryWithAPinnedCommitIsNoRename(t *testing.T) {
	testtools.Long(t)
	t.Parallel()
	addNew := func(w *branchTeam) {
		w.callRef("new", "main")
		w.lock(0)
	}
	for name, addAndDelete := range map[string]func(w *branchTeam){
		"uncommitted": func(w *branchTeam) { // a rename from a stash looks the same, and must not lose an upgrade
			addNew(w)
			w.remove("dev")
			w.lock(codeInput)
			w.lock(0, "--deleted=dev")
		},
		"committed": func(w *branchTeam) {
			addNew(w)
			w.commit()
			w.remove("dev")
			w.commit()
		},
		"merged": func(w *branchTeam) {
			w.diverge(func() { w.write("README.md", "") }, func() { addNew(w) })
			w.git("checkout", "main")
			w.git("merge", "--no-edit", "topic")
			w.remove("dev")
			w.commit()
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newBranchTeam(t, "ahead", "behind", "dev")
			old := w.locked().Commit
			w.upgradeTo("shared")
			w.lock(0, "--upgrade="+w.source+":"+old, "--root=//behind")
			w.upgradeTo("tried", "ahead", "dev")
			w.commit()
			addAndDelete(w)
			w.lock(0)
			w.expectCommits("ahead:tried behind:old new:shared prod:shared")
		})
	}
}

func TestRenameThatConflictsWithAChangeOfItsPinIsAskedAbout(t *testing.T) {
	testtools.Long(t)
	t.Parallel()
	for name, c := range map[string]struct{ how, before, onMain, answer, want string }{
		"rebase":      {"rebase", "1.0.5", "1.1.5", "--moved=prod=live", "1.1.5"},
		"squash":      {"squash", "1.0.5", "1.1.5", "--moved=prod=live", "1.1.5"},
		"deleted":     {"merge", "1.0.5", "1.1.5", "--deleted=prod", "1.0.5"},
		"dropped pin": {"merge", "1.0.5", "1.1.0", "--moved=prod=live", "1.1.0"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newBystanderTeam(t)
			w.root("qa", "widget", "~> 1.0") // keeps the entry at 1.1.0
			w.lock(0)
			w.publish("widget", "1.0.5")
			w.publish("widget", "1.1.5")
			w.upgrade("widget:1.1.0", "--root=//qa")
			w.upgrade("widget:"+c.before, "--root=//prod")
			w.commit()
			w.diverge(func() { w.upgrade("widget:"+c.onMain, "--root=//prod") }, func() {
				w.move("prod", "live")
				w.lock(0, "--moved=prod=live")
			})
			combinations[c.how](w)
			w.take("--ours", bazelLock)
			w.expectMentions(w.lock(codeInput), map[string]int{"--moved=prod=live": 1, "--deleted=prod": 1})
			w.lock(0, c.answer)
			w.relock()
			w.expectOnlyVersion("live", "widget", c.want)
			w.expectUnmovedBystanders()
		})
	}
}
