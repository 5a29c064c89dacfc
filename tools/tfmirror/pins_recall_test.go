package main

import (
	"fmt"
	"path"
	"strings"
	"testing"
)

const appBuildFile = "stacks/app/BUILD.bazel"

// newStack commits the environments dev and prod with widget 1.0.0, and then upgrades one to 1.1.0.
func newStack(t *testing.T, upgraded string) *team {
	w := newTeam(t)
	w.publish("widget", "1.0.0")
	w.stack("stacks/app", "widget", "~> 1.0")
	w.sync(0)
	w.commit()
	w.publish("widget", "1.1.0")
	w.lock(0, "--upgrade", "--root=//stacks/app:"+upgraded)
	return w
}

func TestPinsOfDeletedRules(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		lose      func(*team)
		firstPins int
		changes   int // only a pin would prove that dev had the version of its entry
	}{
		"file after an uncommitted upgrade": {changes: 1, lose: func(w *team) { w.remove(appBuildFile) }},
		"rule after an uncommitted upgrade": {changes: 1, lose: func(w *team) { w.deleteRoot("stacks/app", "dev") }},
		"rule in a commit": {lose: func(w *team) {
			w.commit()
			w.deleteRoot("stacks/app", "prod")
			w.commit()
		}},
		"file in a shallow clone": {firstPins: 1, lose: func(w *team) {
			w.commit()
			w.remove(appBuildFile)
			w.commit()
			w.clone("--depth=1")
		}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newStack(t, "dev")
			c.lose(w)
			if r := w.syncReport(0); len(r.FirstPins) != c.firstPins || len(r.Changes) != c.changes {
				t.Errorf("first pins %v, changes %v", r.FirstPins, r.Changes)
			}
			w.expect("stacks/app:dev", "widget:1.1.0")
			w.expect("stacks/app:prod", "widget:1.0.0")
		})
	}
}

// A run rewrites mirror_json while prod has no rule. Another root may keep its version locked.
func TestPinsOfAbsentRules(t *testing.T) {
	t.Parallel()
	const fromCommit = "//stacks/app:prod 1.1.0 1.0.0 last_commit"
	for name, c := range map[string]struct {
		run     func(*team)
		changes []string
	}{
		"lock without the file": {run: func(w *team) {
			w.remove(appBuildFile)
			w.lock(0)
		}},
		"lock without the rule, and commit": {run: func(w *team) {
			w.deleteRoot("stacks/app", "prod")
			w.lock(0)
			w.commit()
		}},
		"sync without the environment": {changes: []string{fromCommit}, run: func(w *team) {
			w.remove("stacks/app/prod.tfvars")
			w.deleteRoot("stacks/app", "prod")
			w.sync(0)
			w.git("checkout", "stacks/app/prod.tfvars")
		}},
		"an upgrade leaves the same files": {changes: []string{fromCommit}, run: func(w *team) {
			w.lock(0, "--upgrade", "--root=//stacks/app:prod")
			w.deleteRoot("stacks/app", "prod")
		}},
	} {
		for _, constraint := range []string{"< 1.1", ">= 1.1"} {
			t.Run(name+" "+constraint, func(t *testing.T) {
				w := newStack(t, "dev")
				w.root("other", "widget", constraint)
				w.sync(0)
				w.commit()
				c.run(w)
				w.expectChanges(w.sync(0, "--json"), c.changes...)
				w.expect("stacks/app:dev", "widget:1.1.0")
				w.expect("stacks/app:prod", "widget:1.0.0")
				w.settled()
			})
		}
	}
}

func TestUpgradeWhileRuleIsAbsentIsReported(t *testing.T) {
	w := newStack(t, "dev")
	w.commit()
	w.deleteRoot("stacks/app", "dev")
	w.publish("widget", "1.2.0")
	w.root("other", "widget", "1.1.0")
	w.lock(0, "--upgrade")
	w.expectChanges(w.sync(0, "--json"), "//stacks/app:dev 1.1.0 1.2.0 mirror")
}

// The mirror no longer has the version of what was removed, so only Git tells that it comes back with another.
func TestRemovedRootReturnsWithOtherVersion(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ removed, want string }{
		"an environment":      {"stacks/app/prod.tfvars", "[//stacks/app:prod 1.0.0 1.1.0]"},
		"its pin is recalled": {"stacks/app/dev.tfvars", "[]"}, // the removal has not changed mirror_json
		"a directory":         {"stacks/app", "[//stacks/app:prod 1.0.0 1.1.0]"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newStack(t, "dev")
			w.root("other", "widget", ">= 1.1")
			w.sync(0)
			w.commit()
			w.git("tag", "before")
			w.deleteRoot("stacks/app", strings.TrimSuffix(path.Base(c.removed), ".tfvars"))
			w.remove(c.removed)
			w.sync(0)
			w.commit()
			w.git("checkout", "before", "--", c.removed, ":!"+appBuildFile)
			var got []string
			for _, first := range w.syncReport(0).FirstPins {
				if first.Former != "" {
					got = append(got, first.Root, first.Former, first.Version)
				}
			}
			if fmt.Sprint(got) != c.want {
				t.Errorf("got %v, want %s", got, c.want)
			}
		})
	}
}

func TestRemovedRootReturnsToUpgradedLockFile(t *testing.T) {
	w := newStack(t, "dev")
	w.track("stacks/app", "1.0.0")
	w.sync(0)
	w.commit()
	w.git("tag", "before")
	w.deleteRoot("stacks/app", "prod")
	w.remove("stacks/app/prod.tfvars")
	w.sync(0)
	w.commit()
	w.lock(0, "--upgrade")
	w.root("other", "widget", ">= 1.1") // after a change of mirror_json, the pin is not recalled
	w.sync(0)
	w.commit()
	w.git("checkout", "before", "--", "stacks/app/prod.tfvars")
	if first := w.syncReport(0).FirstPins; len(first) != 1 || first[0].Former != "1.0.0" || first[0].Version != "1.1.0" {
		t.Errorf("got %+v, want the change of prod from 1.0.0 to 1.1.0", first)
	}
}

func TestRestoredPinThatIsNoLongerLocked(t *testing.T) {
	w := newTeam(t).start()
	w.upgrade("widget")
	w.remove("dev/BUILD.bazel")
	w.expectChanges(w.update(), "//dev:tf 1.0.0 1.1.0 mirror")
}

// Other entries still select the committed version, and may have the new one already.
func TestRegeneratingKeepsUncommittedUpgrade(t *testing.T) {
	t.Parallel()
	for name, others := range map[string][]string{
		"its entry moves":          {">= 1.0"},
		"its entry stays":          {"~> 1.0"},
		"another entry has it too": {"~> 1.0", ">= 1.1"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTeam(t).start()
			w.root("prod", "widget", others[0], "net", others[0])
			for _, constraint := range others[1:] {
				w.root("next", "widget", constraint, "net", constraint)
			}
			w.update()
			w.commit()
			w.lock(0, "--upgrade", "--root=//dev")
			w.remove("dev/BUILD.bazel")
			w.remove("prod/BUILD.bazel")
			w.update()
			w.expect("dev", "net:1.1.0 widget:1.1.0")
			w.expect("prod", "net:1.0.0 widget:1.0.0")
		})
	}
}

// dev is replaced. The new environment has the pin of dev if it is related, and otherwise that of prod.
func TestRenamedEnvironmentsNeedEvidence(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, value, upgraded, deleted, want string }{
		{"qa", "other", "prod", "rule", "1.1.0"},
		{"qa", "other", "dev", "file", "1.0.0"},
		{"qa", "qa", "prod", "rule", "1.0.0"},
		{"qa", "dev", "dev", "file", "1.1.0"},
		{"development", "other", "prod", "file", "1.0.0"},
	} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			w := newStack(t, c.upgraded)
			w.commit()
			w.remove("stacks/app/dev.tfvars")
			w.write("stacks/app/"+c.name+".tfvars", fmt.Sprintf("env = %q\n", c.value))
			w.deleteRoot("stacks/app", "dev")
			if c.deleted == "file" {
				w.remove(appBuildFile)
			}
			if r := w.syncReport(0); len(r.Renamed)+len(r.FirstPins) != 1 {
				t.Errorf("renamed %v, first pins %v", r.Renamed, r.FirstPins)
			}
			w.expect("stacks/app:"+c.name, "widget:"+c.want)
		})
	}
}

func TestConflictDoesNotExplainOtherDirectories(t *testing.T) {
	w := newTeam(t).start()
	w.write("dev/more.tf", "<<<<<<< ours\nlocals {}\n=======\n>>>>>>> theirs\n")
	for _, text := range []string{"", "oops(\n"} {
		w.write("prod/more.tf", text)
		if out := w.sync(codeInput); strings.Contains(out, "tf:fixture") != (text != "") {
			t.Errorf("with %q:\n%s", text, out)
		}
	}
}
