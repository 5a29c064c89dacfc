package main

import (
	"os"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/serve/packages/stage"
)

// newLinkedTeam has locked dev and prod, which share a lock file through a link, and live, which has none. All have version 1.0.0 of
// widget and of net.
func newLinkedTeam(t *testing.T, rule string) *team {
	w := newTeam(t)
	w.write("BUILD.bazel", rule)
	w.publishWidgetAndNet("1.0.0")
	for _, dir := range []string{"dev", "live", "prod"} {
		w.root(dir, "widget", "~> 1.0", "net", "~> 1.0")
	}
	w.track("prod", "1.0.0")
	if err := os.Symlink("../"+prodLock, w.path("dev/"+stage.LockFile)); err != nil {
		t.Skip(err)
	}
	w.commit()
	if rule == "" {
		w.sync(0)
	}
	w.lock(0)
	w.commit()
	w.publish("widget", "1.1.0")
	return w
}

func TestLinkedLockFileHoldsBackOnlyItsDirectories(t *testing.T) {
	t.Parallel()
	widget := "--upgrade=" + sourceNamed("widget")
	for name, c := range map[string]struct {
		rule   string
		args   []string
		newNet string // its configuration
		code   int
		held   []string
		linked string
		free   string
	}{
		"everything": {
			rule: patternRule, args: []string{"--upgrade"},
			held: []string{"widget 1.1.0 [dev prod]"}, linked: "net:1.1.0 widget:1.0.0", free: "net:1.1.0 widget:1.1.0",
		},
		"generated BUILD files": {
			args: []string{"--upgrade"},
			held: []string{"widget 1.1.0 [dev prod]"}, linked: "net:1.1.0 widget:1.0.0", free: "net:1.1.0 widget:1.1.0",
		},
		"by name": {
			rule: patternRule, args: []string{widget}, code: codeInput,
			held: []string{"widget 1.1.0 [dev prod]"}, linked: "net:1.0.0 widget:1.0.0", free: "net:1.0.0 widget:1.1.0",
		},
		"a module needs the newer provider": {
			rule: patternRule, args: []string{"--upgrade"}, newNet: needs("widget", ">= 1.1"),
			held:   []string{"net 1.1.0 [dev prod]", "widget 1.1.0 [dev prod]"},
			linked: "net:1.0.0 widget:1.0.0", free: "net:1.1.0 widget:1.1.0",
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newLinkedTeam(t, c.rule)
			w.publish("net", "1.1.0", c.newNet)
			w.expectHeldBack(w.lock(c.code, append(c.args, "--json")...), c.held...)
			w.expect("dev", c.linked)
			w.expect("prod", c.linked)
			w.expect("live", c.free)
			w.expectSame("changed lock files", "", w.git("status", "--porcelain", "*"+stage.LockFile))
			w.gate(0)
		})
	}
}

func TestAdviceForALinkedLockFile(t *testing.T) {
	w := newLinkedTeam(t, patternRule)
	widget := "--upgrade=" + sourceNamed("widget")
	if out := w.lock(codeInput, widget); !strings.Contains(out, "with a copy") || strings.Contains(out, "plain init") {
		t.Errorf("plain init replaces the link, and so upgrades only one directory:\n%s", out)
	}
	link := "dev/" + stage.LockFile
	w.remove(link)
	w.write(link, w.read(prodLock))
	w.relock(widget)
	w.expectLock("dev", "widget/1.1.0")
	w.expectLock("prod", "widget/1.1.0")
	w.gate(0)
}
