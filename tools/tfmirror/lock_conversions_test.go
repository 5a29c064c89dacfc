package main

import (
	"testing"

	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
)

// These tests turn a root module into a Terragrunt unit, or the reverse.

// keepOnlyVersions deletes a directory, and puts its versions file into another, or the same.
func (w *team) keepOnlyVersions(old, now string) {
	text := w.read(old + "/" + tfversions.FileName)
	w.remove(old)
	w.write(now+"/"+tfversions.FileName, text)
}

func TestConvertedDirectoryKeepsThePinOfAModule(t *testing.T) {
	t.Parallel()
	call := moduletest.Call("net", sourceNamed("net"), "~> 1.0")
	asRootModule := func(w *team, dir string) { w.write(dir+"/main.tf", call+localBackend) }
	asUnit := func(w *team, dir string) {
		w.write("modules/app/main.tf", call)
		w.write(dir+"/terragrunt.hcl", deploys("../../modules/app"))
	}
	asCaller := func(w *team, dir string) {
		w.write("modules/app/main.tf", call)
		w.write(dir+"/main.tf", moduletest.Call("app", "../../modules/app", "")+localBackend)
	}
	for name, forms := range map[string][2]func(*team, string){
		"root module to unit": {asRootModule, asUnit}, "unit to root module": {asUnit, asRootModule},
		"caller to unit": {asCaller, asUnit}, "unit to caller": {asUnit, asCaller},
	} {
		for _, dir := range []string{"old/dev", "live/dev"} {
			t.Run(name+" in "+dir, func(t *testing.T) {
				w := newPatternTeam(t)
				w.publish("net", "1.0.0")
				forms[0](w, "old/dev")
				asCaller(w, "old/prod")
				w.lock(0)
				w.publish("net", "1.1.0")
				w.lockAndCommit("--upgrade", "--root=//old/dev")

				w.keepOnlyVersions("old/dev", dir)
				forms[1](w, dir)
				w.relock()
				w.expectMentions(w.lock(0, "--tree", "--root=//"+dir), map[string]int{"1.1.0": 1, "1.0.0": 0})
				w.expectOnlyVersion("old/prod", "net", "1.0.0")
				w.gate(0)
			})
		}
	}
}

// appCode requires a provider, a registry module and a branch.
var appCode = needs("widget", "~> 1.0", "net", "~> 1.0") + moduletest.Call("shared", sourceAt("main"), "")

func (w *branchTeam) appAsRootModule(dir string) { w.write(dir+"/app.tf", appCode+localBackend) }

func (w *branchTeam) appAsUnit(dir string) {
	w.write("modules/app/app.tf", appCode)
	w.write(dir+"/terragrunt.hcl", deploys("../../modules/app"))
}

// newAppTeam has locked qa and old/dev at 1.0.0, and at the commit "old". 1.1.0 and the returned commit are newer.
func newAppTeam(t *testing.T, form func(*branchTeam, string)) (w *branchTeam, commit string) {
	w = newBranchTeam(t)
	w.publishWidgetAndNet("1.0.0")
	w.appAsRootModule("qa")
	form(w, "old/dev")
	w.lock(0)
	w.publishWidgetAndNet("1.1.0")
	return w, w.advance("new")
}

// --moved is needless, and does no harm in any spelling.
func TestMovedDirectoryKeepsItsPinsUnderEachName(t *testing.T) {
	t.Parallel()
	unit, rootModule := (*branchTeam).appAsUnit, (*branchTeam).appAsRootModule
	for name, c := range map[string]struct {
		before, after func(*branchTeam, string)
		moved         string
	}{
		"unit to root module, by file":   {unit, rootModule, "old/dev/terragrunt.hcl=live/dev"},
		"unit to root module, by parent": {unit, rootModule, "old=live"},
		"root module to unit":            {rootModule, unit, "old/dev=live/dev"},
		"unit, by file":                  {unit, unit, "old/dev/terragrunt.hcl=live/dev/terragrunt.hcl"},
		"unit, by directory":             {unit, unit, "old/dev=live/dev"},
	} {
		t.Run(name, func(t *testing.T) {
			w, commit := newAppTeam(t, c.before)
			w.lockAndCommit("--upgrade="+sourceNamed("widget"), "--upgrade="+sourceNamed("net"), "--upgrade="+w.source, "--root=//old/dev")

			w.keepOnlyVersions("old/dev", "live/dev")
			c.after(w, "live/dev")
			w.write("typo/main.tf", "module {") // so that the run keeps the pins which it has not decided
			w.lock(codeInput, "--moved="+c.moved)
			w.expectSame("versions", []string{"1.1.0", commit, "1.1.0"}, w.team.recordOf("live/dev").All().Versions())

			w.remove("typo")
			w.lock(0)
			w.expectMentions(w.lock(0, "--tree", "--root=//live/dev"), map[string]int{"1.1.0": 2, "1.0.0": 0, commit[:12]: 1})
			w.expectMentions(w.lock(0, "--tree", "--root=//qa"), map[string]int{"1.1.0": 0, "1.0.0": 2, commit[:12]: 0})
			w.gate(0)
		})
	}
}

// The check has to find the unit's versions under their former path.
func TestCheckFollowsAUnitThatBecomesARootModuleElsewhere(t *testing.T) {
	w, _ := newAppTeam(t, (*branchTeam).appAsUnit)
	w.lock(0, "--upgrade")
	w.lockAndCommit("--upgrade="+sourceNamed("net")+":1.0.0", "--root=//old/dev")

	w.keepOnlyVersions("old/dev", "live/dev")
	w.appAsRootModule("live/dev")
	w.lock(0)
	w.expectOnlyVersion("live/dev", "net", "1.0.0")
	w.gate(0)
}

// The pin of a nested call goes by its constraint, which the new release of its caller has edited.
func TestConvertedDirectoryKeepsANestedPinWhileItsCallerIsRaised(t *testing.T) {
	t.Parallel()
	asUnit := func(w *team) { w.write("dev/terragrunt.hcl", deploys("../app")) }
	asCaller := func(w *team) { w.write("dev/main.tf", moduletest.Call("app", "../app", "")+localBackend) }
	for name, forms := range map[string][2]func(*team){"to a unit": {asCaller, asUnit}, "from a unit": {asUnit, asCaller}} {
		t.Run(name, func(t *testing.T) {
			w := newPatternTeam(t)
			w.publish("subnet", "1.0.0")
			w.publish("net", "1.0.0", needs("subnet", "~> 1.0"))
			w.publish("net", "2.0.0", needs("subnet", ">= 1.0"))
			w.write("app/main.tf", needs("net", "1.0.0"))
			w.write("prod/main.tf", moduletest.Call("app", "../app", "")+localBackend)
			forms[0](w)
			w.lock(0)
			w.publish("subnet", "1.1.0")
			w.lockAndCommit("--upgrade", "--root=//dev")

			w.keepOnlyVersions("dev", "dev")
			forms[1](w)
			w.write("app/main.tf", needs("net", "2.0.0"))
			w.lock(0)
			w.expectOnlyVersion("dev", "subnet", "1.1.0")
			w.expectOnlyVersion("prod", "subnet", "1.0.0")
			w.gate(0)
		})
	}
}
