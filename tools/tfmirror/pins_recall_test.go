package main

import (
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/lock/locktarget"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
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
	for name, lose := range map[string]func(*team){
		"file after an uncommitted upgrade": func(w *team) { w.remove(appBuildFile) },
		"rule after an uncommitted upgrade": func(w *team) { w.deleteRoot("stacks/app", "dev") },
		"file in a shallow clone": func(w *team) {
			w.remove(appBuildFile)
			w.commit()
			w.clone("--depth=1")
		},
		"file, and there is no inventory yet": func(w *team) {
			w.remove(inventory.FileName)
			w.commit()
			w.remove(appBuildFile)
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newStack(t, "dev")
			lose(w)
			if r := w.syncReport(0); len(r.FirstPins)+len(r.Changes) > 0 || len(r.Restored) == 0 {
				t.Errorf("first pins %v, changes %v, restored %v", r.FirstPins, r.Changes, r.Restored)
			}
			w.expect("stacks/app:dev", "widget:1.1.0")
			w.expect("stacks/app:prod", "widget:1.0.0")
		})
	}
}

// A run rewrites mirror_json while prod has no rule. Another root may keep its version locked.
func TestPinsOfAbsentRules(t *testing.T) {
	t.Parallel()
	for name, run := range map[string]func(*team){
		"lock without the file": func(w *team) {
			w.remove(appBuildFile)
			w.lock(0)
		},
		"lock without the rule, and commit": func(w *team) {
			w.deleteRoot("stacks/app", "prod")
			w.lock(0)
			w.commit()
		},
		"sync without the environment": func(w *team) {
			w.remove("stacks/app/prod.tfvars")
			w.deleteRoot("stacks/app", "prod")
			w.sync(0)
			w.git("checkout", "stacks/app/prod.tfvars")
		},
	} {
		for _, constraint := range []string{"< 1.1", ">= 1.1"} {
			t.Run(name+" "+constraint, func(t *testing.T) {
				w := newStack(t, "dev")
				w.root("other", "widget", constraint)
				w.sync(0)
				w.commit()
				run(w)
				w.expectChanges(w.sync(0, "--json"))
				w.expect("stacks/app:dev", "widget:1.1.0")
				w.expect("stacks/app:prod", "widget:1.0.0")
				w.settled()
			})
		}
	}
}

func TestUpgradePassesOverAnAbsentRule(t *testing.T) {
	w := newStack(t, "dev")
	w.commit()
	w.deleteRoot("stacks/app", "dev")
	w.publish("widget", "1.2.0")
	w.lock(0, "--upgrade")
	w.expectChanges(w.sync(0, "--json"))
	w.expect("stacks/app:dev", "widget:1.1.0")
	w.expect("stacks/app:prod", "widget:1.2.0")
}

// The sync in between has dropped the roots, and their rules do not return. Only the versions file tells which version each had.
func TestRemovedDirectoryReturnsWithItsVersions(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ excluded, ofProd string }{
		"as it was":              {"0.9.0", "1.0.0"},
		"its version is refused": {"1.0.0", "1.1.0"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newStack(t, "dev")
			w.root("other", "widget", ">= 1.1")
			w.sync(0)
			w.commit()
			w.remove("stacks/app")
			w.sync(0)
			w.exclude(c.excluded)
			w.git("checkout", "--", "stacks/app", ":!"+appBuildFile)
			w.sync(0)
			w.expect("stacks/app:prod", "widget:"+c.ofProd)
			w.expect("stacks/app:dev", "widget:1.1.0")
		})
	}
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

// The new environment has the pin of prod only if the user says that it continues that root.
func TestRenamedEnvironmentTakesItsPinOnRequest(t *testing.T) {
	w := newStack(t, "dev")
	w.commit()
	w.move("stacks/app/prod.tfvars", "stacks/app/live.tfvars")
	w.deleteRoot("stacks/app", "prod")
	if r := w.syncReport(0); len(r.Renamed) != 0 {
		t.Errorf("renamed: %v", r.Renamed)
	}
	w.expect("stacks/app:live", "widget:1.1.0")
	w.commit()
	w.sync(codeInput, "--moved=//stacks/app:typo=//stacks/app:live")
	r := w.syncReport(0, "--moved=//stacks/app:prod=//stacks/app:live")
	if want := []locktarget.Rename{{From: "//stacks/app:prod", To: "//stacks/app:live"}}; !slices.Equal(r.Renamed, want) {
		t.Errorf("renamed: %v", r.Renamed)
	}
	w.expect("stacks/app:live", "widget:1.0.0")
	w.settled()
}

// The rule of the last commit would take the upgrade back.
func TestRenameAfterAnUncommittedUpgrade(t *testing.T) {
	w := newStack(t, "prod")
	w.move("stacks/app/prod.tfvars", "stacks/app/live.tfvars")
	w.deleteRoot("stacks/app", "prod")
	w.publish("widget", "1.2.0")
	w.sync(0, "--moved=//stacks/app:prod=//stacks/app:live")
	w.expect("stacks/app:live", "widget:1.1.0")
	w.expect("stacks/app:dev", "widget:1.0.0")
}

func TestRenameIsNamedACommitLater(t *testing.T) {
	w := newStack(t, "prod")
	w.commit()
	w.move("stacks/app/prod.tfvars", "stacks/app/live.tfvars")
	w.deleteRoot("stacks/app", "prod")
	w.sync(0)
	w.commit()
	w.sync(0, "--moved=//stacks/app:prod=//stacks/app:live")
	w.expect("stacks/app:live", "widget:1.1.0")
}

// The target cannot tell this rule from one whose list was edited, so its error says what locking does with either.
func TestLockKeepsTheListOfARenamedRule(t *testing.T) {
	w := newStack(t, "dev")
	w.commit()
	w.replace(appBuildFile, `name = "prod"`, `name = "tf"`)
	w.expectListRefused("stacks/app", "widget")
	w.lock(0)
	w.expect("stacks/app:tf", "widget:1.0.0")
}

func TestInventoryKeepsWhatNoRecordHas(t *testing.T) {
	t.Parallel()
	setups := map[string]func(*testing.T) (w *team, listed string){
		"hand-written mirror": func(t *testing.T) (*team, string) {
			w := newTeam(t)
			w.handWritten = []string{sourceNamed("widget") + ":1.0.0", sourceNamed("widget") + ":1.1.0"}
			w.publish("widget", "1.0.0")
			w.publish("widget", "1.1.0")
			w.stack("stacks/app", "widget", "~> 1.0")
			w.update()
			w.commit()
			before, after, _ := strings.Cut(w.read(appBuildFile), `name = "prod"`)
			w.write(appBuildFile, before+`name = "prod"`+strings.Replace(after, ":1.1.0", ":1.0.0", 1))
			w.sync(0)
			return w, "widget:1.0.0"
		},
		"provider of the state": func(t *testing.T) (*team, string) {
			w := newStack(t, "dev")
			w.publish("gadget", "2.0.0")
			w.root("stacks/app", "widget", "~> 1.0", "gadget", "~> 2.0")
			w.sync(0)
			w.root("stacks/app", "widget", "~> 1.0")
			w.sync(0)
			w.expectMentions(w.read(inventory.FileName), map[string]int{"widget": 0})
			return w, "gadget:2.0.0"
		},
	}
	for name, setup := range setups {
		t.Run(name, func(t *testing.T) {
			w, listed := setup(t)
			want := map[string]int{listed: strings.Count(w.read(appBuildFile), listed)}
			w.deleteRoot("stacks/app", "prod")
			w.commit()
			w.update()
			w.expectMentions(w.read(appBuildFile), want)
			w.expect("stacks/app:prod", "widget:1.0.0")

			w.move("stacks/app/prod.tfvars", "stacks/app/live.tfvars")
			w.deleteRoot("stacks/app", "prod")
			w.update()
			w.commit()
			w.sync(0, "--moved=//stacks/app:prod=//stacks/app:live")
			w.settled()
			w.expectMentions(w.read(appBuildFile), want)
			w.expect("stacks/app:live", "widget:1.0.0")
		})
	}
}

// The left state of qa has gadget in the inventory, and widget in the record.
func TestFrozenProviderOfALeftState(t *testing.T) {
	w := newTeam(t)
	w.thaw("generation_21")
	w.sync(0, "--moved=//stacks/app:qa=//stacks/app:test")
	w.expectMentions(w.read(appBuildFile), map[string]int{"gadget:2.0.0": 3})
}

// With a hand-written mirror, the lock target raises the list and the inventory. A bot may commit only the list.
func TestInventoryFollowsTheLists(t *testing.T) {
	w := newTeam(t)
	w.handWritten = []string{sourceNamed("widget") + ":~> 1.0", sourceNamed("widget") + ":1.0.0"}
	w.publish("widget", "1.0.0")
	w.stack("stacks/app", "widget", "~> 1.0")
	w.update()
	w.commit()
	w.publish("widget", "1.1.0")
	w.upgrade("widget")
	w.expectMentions(w.read(inventory.FileName), map[string]int{"widget:1.1.0": 2})
	w.git("checkout", inventory.FileName)
	w.commit()
	w.deleteRoot("stacks/app", "prod")
	w.sync(0)
	w.expect("stacks/app:prod", "widget:1.1.0")

	w.git("checkout", inventory.FileName)
	w.deleteRoot("stacks/app", "prod")
	w.commit()
	w.expectMentions(strings.Join(w.syncReport(0).Warnings, "\n"), map[string]int{"widget:1.0.0": 1})
}

func TestCheckOfTheInventory(t *testing.T) {
	w := newStack(t, "dev")
	w.commit()
	w.settled()
	w.replace(inventory.FileName, `"module":"stacks/app"`, `"module":"stacks/other"`)
	if changed := w.syncReport(codeDifference, "--check").Changed; !slices.Contains(changed, inventory.FileName) {
		t.Errorf("changed: %q", changed)
	}
	w.git("checkout", inventory.FileName)
	w.replace(inventory.FileName, `"left": []`, `"left": [{"label": "//gone:tf", "continued_by": ["//nothing:tf"]}]`)
	w.sync(0, "--check")
	w.remove(inventory.FileName)
	w.sync(0, "--check")
}

func TestConflictDoesNotExplainOtherDirectories(t *testing.T) {
	w := newTeam(t).start()
	w.write("dev/more.tf", "<<<<<<< ours\nlocals {}\n=======\n>>>>>>> theirs\n")
	for _, text := range []string{"", "oops(\n"} {
		w.write("example/more.tf", text)
		if out := w.sync(codeInput); strings.Contains(out, "tf:fixture") != (text != "") {
			t.Errorf("with %q:\n%s", text, out)
		}
	}
}
