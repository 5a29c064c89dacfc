package main

import (
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/git"
)

const conflictedLockFile = "unit/" + stage.LockFile

// newLockFileConflict has a unit whose file only Terragrunt upgrades. Both sides have upgraded widget, and each has one other provider
// that is newer, so neither side alone is right.
func newLockFileConflict(t *testing.T) *team {
	w := newTeam(t)
	setups["installer"](w)
	w.write("unit/terragrunt.hcl", deploys(`${get_env("SOURCE")}`))
	side := func(gadget, widget string) func() {
		return func() {
			w.publish("gadget", gadget)
			w.publish("widget", widget)
			w.write(conflictedLockFile, unitLock("gadget", gadget)+unitLock("widget", widget))
			w.lock(0)
		}
	}
	side("1.0.0", "1.0.0")()
	w.commit()
	w.diverge(side("1.1.0", "1.2.0"), side("1.2.0", "1.1.0"))
	w.conflict("merge", "main")
	w.take("--ours", bazelLock)
	return w
}

func TestLockMergesALockFileByProvider(t *testing.T) {
	w := newLockFileConflict(t)
	conflicted := w.read(conflictedLockFile)
	for _, flag := range []string{"--check", "--dry-run"} {
		w.tryHelper(w.evaluate(), w.lockCommand(flag)...)
		w.expectSame("the file after "+flag, conflicted, w.read(conflictedLockFile))
	}
	for _, edited := range []string{"# mine\n" + conflicted, strings.Replace(conflicted, "1.1.0", "1.0.0", 1)} {
		w.write(conflictedLockFile, edited)
		w.tryHelper(w.evaluate(), w.lockCommand()...)
		w.expectSame("an edited file", edited, w.read(conflictedLockFile))
	}
	w.git("checkout", "--conflict=diff3", "--", conflictedLockFile) // other markers than those of the merge
	w.relock()
	w.expectLock("unit", "gadget/1.2.0", "widget/1.2.0")
}

func TestSyncResolvesConflictOfLockFile(t *testing.T) {
	w := newTeam(t)
	setups["sync and lock files"](w)
	w.start()
	w.publish("widget", "1.2.0")
	w.diverge(func() { w.upgrade("widget:1.2.0") }, func() { w.upgrade("widget:1.1.0") })
	w.conflict("merge", "main")
	w.take("--ours", bazelLock)
	conflicted := w.read("dev/" + stage.LockFile)
	if git.FindConflict([]byte(conflicted)) == nil {
		t.Fatal("dev has no conflict")
	}
	w.sync(codeDifference, "--check")
	w.expectSame("the file after --check", conflicted, w.read("dev/"+stage.LockFile))
	w.sync(0)
	w.expectLock("dev", "widget/1.2.0")
	w.settled()
}
