package main

import (
	"os"
	"testing"

	"rules_tf_mirror/tools/internal/format/tfversions"
)

// Whatever Git does to a directory, it does to its versions. These tests start from newAheadTeam.

func versionsOfDir(dir string) string { return dir + "/" + tfversions.FileName }

// setVersion gives one directory a version of both widget and net.
func (w *team) setVersion(dir, version string) {
	w.Helper()
	w.lock(0, "--upgrade="+sourceNamed("widget")+":"+version, "--upgrade="+sourceNamed("net")+":"+version, "--root=//"+dir)
}

func TestNoSideOfTheTopFilesUndoesAnUpgrade(t *testing.T) {
	t.Parallel()
	for _, side := range []string{"--ours", "--theirs"} {
		t.Run(side, func(t *testing.T) {
			w := newAheadTeam(t)
			w.publishWidgetAndNet("1.3.0")
			w.diverge(func() { w.setVersion("prod", "1.2.0") }, func() { w.setVersion("dev", "1.3.0") })
			w.conflict("rebase", "main")
			w.git("checkout", side, "providers.json", bazelLock)
			w.git("add", "--all")
			w.git("rebase", "--continue")
			w.lock(codeDifference, "--check", fromMain) // the mirror lacks the packages of the other side
			w.expectChanges(w.relock("--json"))
			w.expectBoth(map[string]string{"dev": "1.3.0", "prod": "1.2.0"})
		})
	}
}

func TestSquashOfAnEditedConstraintKeepsAnUpgrade(t *testing.T) {
	w := newAheadTeam(t)
	w.diverge(func() { w.setVersion("prod", "1.2.0") }, func() {
		w.replace("prod/main.tf", "~> 1.0", ">= 1.0")
		w.replace("prod/net.tf", "~> 1.0", ">= 1.0")
		w.lock(0)
	})
	w.git("checkout", "main")
	w.git("merge", "--squash", "topic")
	w.commit()
	w.expectBoth(map[string]string{"dev": "1.1.0", "prod": "1.2.0"})
	w.expectNoLock()
}

func TestRestoredDirectoryHasTheVersionsOfItsCommit(t *testing.T) {
	w := newAheadTeam(t)
	w.git("tag", "good")
	w.lockAndCommit("--upgrade")
	w.git("restore", "--source=good", "prod")
	w.relock()
	w.expectBoth(map[string]string{"dev": "1.2.0", "prod": "1.0.0"})
	w.expectMentions(w.lock(0, "--check", "--base=HEAD"), map[string]int{"1.2.0 → 1.0.0": 2})
}

func TestCopyHasTheVersionsOfItsOriginalAndAnotherID(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		copy        string
		isCommitted bool
	}{"sorted last": {"qa", false}, "sorted first": {"ci", false}, "committed": {"ci", true}} {
		t.Run(name, func(t *testing.T) {
			w := newAheadTeam(t)
			id, want := w.recordOf("dev").ID, map[string]string{"dev": "1.1.0", c.copy: "1.1.0", "prod": "1.0.0"}
			w.must(os.CopyFS(w.path(c.copy), os.DirFS(w.path("dev"))))
			if c.isCommitted {
				w.commit()
			}
			w.expectBoth(want)
			w.lock(codeDifference, "--check")
			w.expectChanges(w.relock("--json"))
			w.expectBoth(want)
			for _, dir := range []string{"dev", c.copy} {
				w.expectSame(dir+" has the id", dir == "dev", w.recordOf(dir).ID == id)
			}
		})
	}
}

func TestMergedRenameRunsTheUpgradeWithoutALock(t *testing.T) {
	w := newAheadTeam(t)
	w.diverge(func() { w.setVersion("prod", "1.2.0") }, func() { w.git("mv", "prod", "live") })
	w.git("merge", "main")
	w.expectBoth(map[string]string{"dev": "1.1.0", "live": "1.2.0"})
	w.expectChanges(w.lock(0, "--check", fromMain, "--forbid-downgrade", "--json"))
}

func TestRevertNeedsNoLock(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*team){
		"deletion": func(w *team) { w.remove("prod"); w.lock(0) },
		"rollout":  func(w *team) { w.lock(0, "--upgrade") },
	} {
		t.Run(name, func(t *testing.T) {
			w := newAheadTeam(t)
			change(w)
			w.commit()
			w.git("revert", "--no-edit", "HEAD")
			w.lock(0, "--check", "--base=refs/heads/main~1")
			w.expectBoth(versionOfEnvironment)
			w.expectNoLock()
		})
	}
}

func TestPromotionsOfTwoDirectoriesMerge(t *testing.T) {
	w := newAheadTeam(t)
	for _, dir := range []string{"qa", "tools"} {
		w.root(dir, "widget", "~> 1.0", "net", "~> 1.0")
	}
	w.lockAndCommit()
	w.diverge(func() { w.setVersion("prod", "1.1.0") }, func() { w.setVersion("qa", "1.1.0") })
	w.git("rebase", "main")
	w.lock(0, "--check", fromMain)
	w.expectBoth(map[string]string{"dev": "1.1.0", "prod": "1.1.0", "qa": "1.1.0", "tools": "1.0.0"})
}
