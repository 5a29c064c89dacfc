package main

import (
	"fmt"
	"strings"
	"testing"
)

const (
	devStack, prodStack = "live/dev/terragrunt.stack.hcl", "live/prod/terragrunt.stack.hcl"
	devUnit, prodUnit   = "live/dev/.terragrunt-stack/net", "live/prod/.terragrunt-stack/net"
)

// stackBlock returns a unit or stack block whose source is relative to the top of the repository.
func stackBlock(kind, path, source string, lines ...string) string {
	return fmt.Sprintf("%s %q {\nsource = \"${get_repo_root()}/%s\"\npath = %[2]q\n%[4]s\n}\n", kind, path, source, strings.Join(lines, "\n"))
}

// newStackTeam has dev and prod, whose units come from one template and allow any widget.
func newStackTeam(t *testing.T, source string) *team {
	w := newPatternTeam(t)
	w.serveUnits = true
	w.write("modules/net/main.tf", needs("widget", ">= 1.0"))
	w.write("units/net/terragrunt.hcl", deploys("${get_repo_root()}/modules/"+source))
	for _, file := range []string{devStack, prodStack} {
		w.write(file, stackBlock("unit", "net", "units/net", `values = { name = "net" }`))
	}
	return w
}

func TestStackUnitsAreLocked(t *testing.T) {
	inEachCover(t, func(w *team, update func(int, ...string) string) {
		w.serveUnits = true
		w.write("live/root.hcl", "locals {\n  base = \"tfr://"+sourceNamed("net")+"\"\n}\n")
		w.write("units/net/terragrunt.hcl", includesRoot+deploys(`${include.root.locals.base}?version=${try(values.version, "1.0.0")}`))
		w.write("units/unused/terragrunt.hcl", deploys(registrySource("net", "${values.version}")))
		w.write("units/own/terragrunt.hcl", "")
		w.write("units/own/main.tf", needs("widget", "< 2.0"))
		w.write("units/made/terragrunt.hcl", generatesFile("main.tf", "overwrite", needs("widget", "${values.version}")))
		w.write("stacks/env/terragrunt.stack.hcl", stackBlock("unit", "net", "units/net", "values = { version = values.release }"))
		w.write(devStack, stackBlock("stack", "env", "stacks/env", `values = { release = "2.0.0", token = get_env("TOKEN") }`))
		w.write(prodStack, stackBlock("unit", "net", "units/net")+stackBlock("unit", "own", "units/own", "no_dot_terragrunt_stack = true")+
			stackBlock("unit", "made", "units/made", `values = { version = "2.0.0" }`))
		w.commit()
		if out := update(0); strings.Contains(out, "Terragrunt") {
			w.Errorf("nothing needs an action:\n%s", out)
		}
		w.expectUnit("live/dev/.terragrunt-stack/env/.terragrunt-stack/net", ">= 1.0", "2.0.0")
		w.expectUnit(prodUnit, ">= 1.0", "1.0.0")
		w.expectUnit("live/prod/own", ">= 1.0", "1.0.0")
		w.expectUnit("live/prod/.terragrunt-stack/made", ">= 1.0", "2.0.0")
		w.expectUnit("stacks/env/.terragrunt-stack/net", ">= 1.0", "")

		for _, leftover := range []string{prodUnit, prodUnit + "_removed"} {
			w.write(leftover+"/terragrunt.hcl", deploys(registrySource("net", "9.0.0")))
			w.write(leftover+"/.terraform.lock.hcl", unitLock("widget", "9.0.0"))
		}
		update(0, "--check")
		w.write("live/qa/terragrunt.stack.hcl", stackBlock("unit", "net", "units/net"))
		update(codeDifference, "--check")
	})
}

func TestStackUnitsHaveTheirOwnVersions(t *testing.T) {
	w := newStackTeam(t, "${values.name}")
	w.relock()
	w.publish("widget", "3.0.0")
	w.upgrade("widget", "--root=//live/dev/...")
	w.commit()

	for _, file := range []string{prodStack, "units/net/terragrunt.hcl"} {
		w.write(file, "<<<<<<<")
		w.lock(codeInput)
		w.git("checkout", file)
	}
	for _, dirs := range [][]string{{"live/dev", "units"}, {"live"}} {
		w.git(append([]string{"sparse-checkout", "set", "modules"}, dirs...)...)
		w.relock()
	}
	w.git("sparse-checkout", "disable")
	w.relock()
	w.expectUnit(devUnit, ">= 1.0", "3.0.0")
	w.expectUnit(prodUnit, ">= 1.0", "2.0.0")

	w.write("modules/net/main.tf", "locals {}\n")
	w.relock()
	w.expectMirror("widget/2.0.0", "widget/3.0.0") // for their states
}

func TestTrackedLockFilesOfStacksDecide(t *testing.T) {
	for _, source := range []string{"net", "${values.name}"} {
		t.Run(source, func(t *testing.T) {
			w := newStackTeam(t, source)
			w.write("units/net/.terraform.lock.hcl", unitLock("widget", "1.0.0"))
			w.commit()
			w.relock()
			w.expectUnit(prodUnit, ">= 1.0", "1.0.0")
			w.lock(codeInput, "--upgrade", "--root=//live/dev/...")
			w.expectLock("units/net", "widget/1.0.0")
			w.relock("--upgrade")
			w.expectLock("units/net", "widget/2.0.0")

			w.remove("units/net/.terraform.lock.hcl")
			w.write(devUnit+"/.terraform.lock.hcl", unitLock("widget", "1.0.0"))
			w.commit()
			w.relock()
			w.expectUnit(devUnit, ">= 1.0", "1.0.0")
			w.publish("widget", "3.0.0")
			w.relock("--upgrade", "--root=//live/dev/...")
			w.expectLock(devUnit, "widget/3.0.0")
			w.expectUnit(prodUnit, ">= 1.0", "2.0.0")
		})
	}
}

func TestUnlockedStackBlocksAreNamed(t *testing.T) {
	w := newStackTeam(t, "net")
	w.write(devStack, w.read(devStack)+"unit \"remote\" {\nsource = \"git::https://git.acme.test/units.git\"\npath = \"a\"\n}\n"+
		stackBlock("unit", "computed", `${get_env("UNIT")}`)+stackBlock("unit", "missing", "units/none")+
		stackBlock("unit", "../above", "units/net")+stackBlock("stack", "cycle", "live/dev"))
	w.expectMentions(w.relock("--json"), map[string]int{devStack + ":": 5})
	w.expectUnit(devUnit, ">= 1.0", "2.0.0")
}

func TestFirstStackOfANewWorkspaceNeedsALock(t *testing.T) {
	inEachCover(t, func(w *team, update func(int, ...string) string) {
		w.serveUnits, w.incremental = true, true
		w.write("modules/net/main.tf", needs("widget", ">= 1.0"))
		w.write("units/net/terragrunt.hcl", deploys("${get_repo_root()}/modules/net"))
		update(0)

		w.write(prodStack, stackBlock("unit", "net", "units/net"))
		w.commit()
		update(codeDifference, "--check")
		update(0)
		update(0, "--check")
	})
}

// An earlier revision has recorded nothing for what it could not evaluate, as if that had been added after locking.
func TestCheckPassesUntilNewlyKnownUnitsAreLocked(t *testing.T) {
	inEachCover(t, func(w *team, update func(int, ...string) string) {
		w.serveUnits = true
		w.publish("gadget", "1.0.0")
		module := deploys("${get_repo_root()}/modules/net")
		w.write("modules/net/main.tf", needs("widget", ">= 1.0"))
		w.write("units/net/terragrunt.hcl", module)
		w.write("live/generating/terragrunt.hcl", module)
		w.write("sandbox/terragrunt.hcl", module)
		update(0)
		w.publish("widget", "3.0.0")
		w.upgrade("widget", "--root=//...", "--root=-//units/...", "--root=-//live/...")

		w.write(prodStack, stackBlock("unit", "net", "units/net"))
		w.write("live/generating/terragrunt.hcl", module+generates(needs("gadget", "${values.version}")))
		w.write("live/generating/terragrunt.values.hcl", `version = "1.0.0"`)
		w.write("live/marked/terragrunt.hcl", deploys(registrySource("net", `${file(mark_as_read("release"))}`)))
		w.write("live/marked/release", "1.0.0")
		w.commit()
		w.expectMentions(update(0, "--check"), map[string]int{prodUnit: 1})

		update(0)
		w.expectMentions(update(0, "--check"), map[string]int{prodUnit: 0})
		w.expectUnit(prodUnit, ">= 1.0", "2.0.0")
		w.expectUnit("live/generating", ">= 1.0", "2.0.0")
		w.write("live/marked/release", "2.0.0")
		update(codeDifference, "--check")
	})
}
