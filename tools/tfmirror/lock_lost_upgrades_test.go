package main

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

var takesBaseFile = regexp.MustCompile(`(?m)^ +git (checkout \S+ -- \S*MODULE\.bazel\.lock)$`)

// restoreLockFile commits an upgrade on main, and a branch that has merged it and then restored its own lock file.
func (w *team) restoreLockFile(upgrade, onTopic func()) {
	w.diverge(upgrade, onTopic)
	own := w.git("rev-parse", "HEAD")
	w.git("merge", "--no-commit", "--no-ff", "-Xours", "main")
	w.git("checkout", own, "--", bazelLock)
	w.commit()
}

// takeBaseFile runs the command that the check prints with both exit codes. Afterwards nothing is downgraded.
func (w *team) takeBaseFile() {
	w.Helper()
	w.commit() // in CI, the colleague's merge is not at HEAD
	summary := filepath.Join(w.TempDir(), "summary")
	lenient, strict := w.lock(0, "--check", fromMain, "--summary="+summary), w.lock(codeDifference, "--check", fromMain, "--forbid-downgrade")
	command := takesBaseFile.FindStringSubmatch(lenient)
	if command == nil {
		w.Fatalf("no command takes the base's file:\n%s", lenient)
	}
	for _, out := range []string{lenient, strict, fsutil.Load(summary)} {
		w.expectMentions(out, map[string]int{command[1]: 1, "bazel mod deps": 1})
	}
	w.git(strings.Fields(command[1])...)
	w.evaluate()
	w.commit()
	w.expectMentions(w.lock(0, "--check", fromMain, "--forbid-downgrade"), map[string]int{"git checkout": 0})
}

func TestCheckExplainsARestoredLockFile(t *testing.T) {
	t.Parallel()
	t.Run("beside a new provider", func(t *testing.T) {
		w := newTeam(t)
		setups["installer"](w)
		w.start().publish("gadget", "1.0.0")
		w.restoreLockFile(func() { w.lock(0, "--upgrade") }, func() {
			w.root("new", "gadget", "~> 1.0")
			w.lock(0)
		})
		w.takeBaseFile()
		w.expect("prod", "net:1.1.0 widget:1.1.0")
		w.expect("new", "gadget:1.0.0")
	})
	t.Run("at the merge, which fails the check", func(t *testing.T) {
		w := newTeam(t)
		setups["installer"](w)
		w.start().restoreLockFile(func() { w.lock(0, "--upgrade") }, func() {})
		out := w.lock(codeDifference, "--check", fromMain)
		w.expectMentions(out, map[string]int{"merged branch": 1, "configuration has changed": 0})
		command := takesBaseFile.FindStringSubmatch(out)
		if command == nil {
			t.Fatal("no command takes the base's file")
		}
		w.git(strings.Fields(command[1])...)
		w.lock(0, "--check", fromMain, "--forbid-downgrade")
		w.expect("prod", "net:1.1.0 widget:1.1.0")
	})
	t.Run("hand-written", func(t *testing.T) {
		w := newTeam(t)
		w.handWritten = []string{sourceNamed("widget") + ":~> 1.0"}
		w.publish("widget", "1.0.0")
		w.lock(0)
		w.commit()
		w.publish("widget", "1.1.0")
		w.restoreLockFile(func() { w.upgrade("widget") }, func() {})
		w.takeBaseFile()
	})
	t.Run("branch", func(t *testing.T) {
		testtools.Long(t)
		w := newBranchTeam(t)
		w.advance("new")
		w.restoreLockFile(func() { w.lock(0, "--upgrade") }, func() {})
		w.takeBaseFile()
		w.expectCommits("prod:new")
	})
}

// The base's lock file alone would not undo these downgrades, or would upgrade another directory.
func TestCheckBlamesNoConflictForAnExplainedDowngrade(t *testing.T) {
	w := newTeam(t)
	setups["installer"](w)
	w.start().upgrade("widget")
	w.commit()
	expectNoAdvice := func() {
		w.Helper()
		w.expectMentions(w.lock(0, "--check", "--base=HEAD"), map[string]int{"(downgrade": 1, "git checkout": 0})
		w.commit()
	}
	w.upgrade("widget:1.0.0", "--root=//prod") // adds a pin
	expectNoAdvice()
	w.upgrade("widget:1.0.0", "--root=//dev") // removes that pin
	expectNoAdvice()

	w.upgrade("widget")
	w.commit()
	w.excluded = []string{sourceNamed("widget") + ":1.1.0"}
	w.lock(0)
	expectNoAdvice()
}
