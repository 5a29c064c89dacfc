package main

import (
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/serve/stage"
)

const conflictedLockFile = "unit/" + stage.LockFile

// newLockFileConflict has a unit whose file only Terragrunt upgrades. Both sides have upgraded widget, and each has one other provider
// that is newer, so neither side alone is right.
func newLockFileConflict(t *testing.T, setup string, maintain func(*team)) *team {
	w := newTeam(t)
	setups[setup](w)
	w.write("unit/terragrunt.hcl", deploys(`${get_env("SOURCE")}`))
	side := func(gadget, widget string) func() {
		return func() {
			w.publish("gadget", gadget)
			w.publish("widget", widget)
			w.write(conflictedLockFile, unitLock("gadget", gadget)+unitLock("widget", widget))
			maintain(w)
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
	w := newLockFileConflict(t, "installer", func(w *team) { w.lock(0) })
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
