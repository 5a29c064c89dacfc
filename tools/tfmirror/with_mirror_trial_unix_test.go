//go:build unix

package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
	"rules_tf_mirror/tools/internal/serve/checkout/records"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/shell"
)

// trial is a working copy in which prod has demo and subnet at 1.0.0, while dev tries 1.1.0.
type trial struct{ *workingCopy }

func newTrial(t *testing.T, program string) trial {
	t.Parallel()
	h := &timeline{T: t, historyTools: findHistoryTools(t, program), random: rand.New(rand.NewPCG(1, 1))}
	w := team{T: t, reg: registry.Start(t), tool: h.tool, platform: hostPlatform}
	c := h.newWorkingCopy(w, &releases{
		toolScript: "#!/bin/sh\nexec " + shell.Word(h.binary) + " \"$@\"\n",
		providers:  map[string]*registry.Version{}, contents: map[string]string{},
	})
	h.colleague = c
	c.git("init", "--template=", "-b", "main")
	c.write("MODULE.bazel", "")
	c.write(bazelLock, emptyBazelLock)
	c.write("BUILD.bazel", "# tf:exclude excluded\n\n"+patternRule)
	c.write(".gitignore", ".terraform*\n.terragrunt-cache\nignored\ngenerated.tf\n")
	for _, dir := range []string{"dev", "prod"} {
		c.root(dir, "demo", "~> 1.0", "subnet", "~> 1.0")
	}
	h.release()
	c.lock(0)
	h.release()
	c.lock(0, "--upgrade", "--root=//dev")
	c.commit()
	return trial{c}
}

// runLocked runs a script through with_mirror --locked.
func (c trial) runLocked(dir, script string) observation {
	return c.observe(dir, c.withMirror("--locked", "sh", "-ec", script)...)
}

func (c trial) passes(o observation) observation {
	c.Helper()
	if !o.passed {
		c.Fatalf("the command has failed:\n%s", o.output)
	}
	return o
}

func (c trial) isRefused(dir string, scripts ...string) {
	c.Helper()
	for _, script := range scripts {
		if o := c.runLocked(dir, script); o.passed || !strings.Contains(o.output, records.ErrUnrecorded.Error()) {
			c.Errorf("%s in %s is not refused:\n%s", script, dir, o.output)
		}
	}
}

func TestUnusedVersionDoesNotStopADirectoryWithoutAFile(t *testing.T) {
	c := newTrial(t, "terraform")
	c.lock(0, "--upgrade")
	c.root("new", "demo", "~> 1.0", "subnet", "~> 1.0")
	c.passes(c.runLocked("new", `copy=$(mktemp -d); trap 'rm -r "$copy"' EXIT; cp main.tf "$copy"
		for dir in . "$copy"; do
			cd "$dir"; terraform init; grep -F '"1.1.0"' .terraform.lock.hcl; grep -F '"1.1.0"' .terraform/modules/modules.json
		done`))
}

func TestForgottenLockOfAProviderNamesOnlyTheLockTarget(t *testing.T) {
	c := newTrial(t, "terraform")
	const lockTarget, byHand = "run: bazel run //:providers_lock\n", "add this to the list"
	expect := func(dir, command string, counts map[string]int) {
		t.Helper()
		c.expectMentions(c.runLocked(dir, "terraform "+command).output, counts)
	}
	addProviders := func(dir string) {
		c.root(dir, "demo", "~> 1.0", "subnet", "~> 1.0", "gadget", "~> 1.0", "widget", "~> 1.0")
	}
	for _, dir := range []string{"dev", "prod"} {
		c.passes(c.runLocked(dir, "terraform init"))
	}
	c.git("add", "--force", "prod/"+stage.LockFile)
	c.lock(0)
	for _, dir := range []string{"dev", "prod"} {
		addProviders(dir)
		for _, command := range []string{"plan", "init"} {
			expect(dir, command, map[string]int{"the mirror lacks": 2, lockTarget: 1, byHand: 0, "eval": 0})
		}
	}
	c.root("prod", "demo", "~> 2.0", "subnet", "~> 1.0")
	expect("prod", "plan", map[string]int{"the mirror lacks": 1, lockTarget: 1})

	addProviders("excluded") // which no lock would help
	expect("excluded", "init", map[string]int{byHand: 1})
}

func (c trial) publishNetWithGadget() {
	c.reg.Host(host).Module("acme/net/aws").Version("9.0.0", "").Archive(registry.Files{"main.tf": needs("gadget", "~> 1.0")}.TarGz(), 0)
}

// The lock target would not add these providers, although it knows the directory.
func TestAdviceForAProviderThatOnlyAStateOrAnUnlockedModuleNeeds(t *testing.T) {
	c := newTrial(t, "terraform")
	advice := map[string]int{"the mirror lacks": 1, "To update providers.json, run": 1, "add this to the list": 1}

	c.write("dev/terraform.tfstate", fmt.Sprintf(`{"version": 4, "resources": [
		{"mode": "managed", "type": "gadget_pet", "name": "old", "provider": "provider[\"%s\"]", "instances": [{"attributes": {}}]}
	]}`, sourceNamed("gadget")))
	c.expectMentions(c.runLocked("dev", "terraform init").output,
		map[string]int{"kept_for_state": 1, "add this to the list": 0, "To update providers.json": 0})

	c.publishNetWithGadget()
	c.write("prod/generated.tf", moduletest.Call("net", sourceNamed("net"), "9.0.0")) // Git ignores that file
	c.expectMentions(c.observe("prod", c.withMirror("terraform", "init")...).output, advice)
}

func TestAdviceForAProviderThatOnlyTheStateNeedsEndsInAPlan(t *testing.T) {
	c := newTrial(t, "terraform")
	c.write("dev/terraform.tfstate", fmt.Sprintf(`{"version": 4, "resources": [
		{"mode": "managed", "type": "other_pet", "name": "old", "provider": "provider[\"%s\"]", "instances": []}
	]}`, sourceNamed("other")))
	_, advice, _ := strings.Cut(c.runLocked("dev", "terraform init").output, "the mirror lacks")
	steps := strings.Split(advice, "\n")[1:]
	if len(steps) < 6 || !strings.HasSuffix(steps[5], "bazel run //:providers_lock") {
		t.Fatalf("want a block, and then the lock target:\n%s", advice)
	}
	block := strings.Replace(strings.Join(steps[1:5], "\n"), "VERSION", "1.0.0", 1) // no file and no commit has had that provider
	c.write("dev/locked.tfversions", c.read("dev/locked.tfversions")+block+"\n")
	c.lock(0)
	c.lock(0, "--check", "--base=HEAD")
	c.passes(c.runLocked("dev", "terraform init; terraform plan"))
}

func TestInitOfAUnitAdvisesListingAProviderOnlyIfItsSourceIsNotLocked(t *testing.T) {
	c := newTrial(t, "terragrunt")
	c.write("unit/terragrunt.hcl", deploys("../dev"))
	c.lock(0)
	expect := func(byHand int) {
		t.Helper()
		output := c.observe("unit", c.withMirror("terragrunt", "init")...).output
		if !strings.Contains(output, "To update providers.json, run") || min(strings.Count(output, "add this to the list"), 1) != byHand {
			t.Errorf("want the lock command, and %d mentions of the list:\n%s", byHand, output)
		}
	}
	c.write("unit/more_override.tf", needs("gadget", "~> 1.0"))
	expect(0)

	c.publishNetWithGadget()
	c.write("unit/terragrunt.hcl", deploys(registrySource("net", "9.0.0")))
	expect(1)
}

// Terraform 1.5 reads no tests, so the providers of a unit's tests are not locked for it.
func TestPlanDoesNotWarnOfWhatOnlyTestsRequire(t *testing.T) {
	c := newTrial(t, "terraform")
	c.passes(c.runLocked("dev", "terraform init"))
	c.write("dev/tests/a.tftest.hcl", "run \"setup\" {\n  module { source = \"./tests/setup\" }\n}\n")
	c.write("dev/tests/setup/main.tf", needs("gadget", "~> 1.0"))
	c.expectMentions(c.runLocked("dev", "terraform plan").output, map[string]int{"the mirror lacks": 0})
}

// Plain Terraform has installed the provider, so nobody runs an init that would print the only advice that helps here.
func TestPlanInAnExcludedDirectoryAdvisesListingAnInstalledProvider(t *testing.T) {
	c := newTrial(t, "terraform")
	c.root("excluded", "demo", "~> 1.0")
	c.passes(c.runLocked("excluded", "terraform init"))
	c.root("excluded", "demo", "~> 1.0", "gadget", "~> 1.0")
	c.write("excluded/"+stage.LockFile, c.read("excluded/"+stage.LockFile)+unitLock("gadget", "1.0.0"))
	c.expectMentions(c.runLocked("excluded", "terraform plan").output, map[string]int{"add this to the list": 1})
}

func TestInitUpgradeWithATrackedLockFile(t *testing.T) {
	t.Parallel()
	const file, claim = "prod/" + stage.LockFile, "with_mirror uses the locked versions"
	for _, tool := range []string{"terraform", "tofu"} {
		t.Run(tool, func(t *testing.T) {
			c := newTrial(t, tool)
			c.passes(c.runLocked("prod", tool+" init"))
			c.git("add", "--force", file)
			c.lock(0)
			committed := c.read(file)
			script := tool + " init -upgrade; " + tool + " plan"
			o := c.passes(c.runLocked("prod", script))
			if c.read(file) != committed || !slices.Contains(o.providers, "demo@1.0.0") || !strings.Contains(o.output, claim) {
				t.Errorf("prod runs %s:\n%s%s", o.providers, o.output, c.read(file))
			}
		})
	}
}

// The tool's own commands upgrade one directory, so the command that replaces them must leave prod alone.
func TestAdviceOfInitUpgradeKeepsToTheDirectory(t *testing.T) {
	c := newTrial(t, "terraform")
	for _, script := range []string{"terraform -chdir=../dev init -upgrade", "cd ../dev; terraform get -update"} {
		c.lock(0, "--upgrade=demo:1.0.0")
		advice := flagsOfCure(c.passes(c.runLocked("prod", script)).output)
		c.expectMentions(c.lock(0, advice...), map[string]int{"1.0.0 → 1.1.0": 1, "dev: ": 1, "prod": 0})
	}
}

func TestAdviceOfInitUpgradeWithAHandWrittenFile(t *testing.T) {
	c := newTrial(t, "terraform")
	c.write("BUILD.bazel", "")
	c.write("providers.json", `["`+sourceNamed("demo")+`:~> 1.0"]`)
	c.root("dev", "demo", "~> 1.0")
	c.lock(0, "--upgrade=demo:1.0.0")
	advice := flagsOfCure(c.passes(c.runLocked("dev", "terraform init -upgrade")).output)
	c.expectMentions(c.lock(0, advice...), map[string]int{"1.0.0 → 1.1.0": 1})
}

func TestAdviceOfInitUpgradeNamesSeveralRoots(t *testing.T) {
	c := newTrial(t, "terraform")
	c.sync(0)
	c.write("prod/BUILD.bazel", c.read("prod/BUILD.bazel")+`tf_root_module(name = "canary", module = ":prod", workspace = "canary")`)
	c.sync(0)
	output := c.passes(c.runLocked("prod", "terraform init -upgrade")).output
	c.expectMentions(output, map[string]int{"//prod:canary": 1, "//prod:tf": 1})
	c.lock(0, "--upgrade", "--root=//prod:canary")
	c.expect("prod", "demo:1.0.0 subnet:1.0.0")
}

func TestLockedRefusesAnUnrecordedDirectory(t *testing.T) {
	const initAndPlan = "terraform init; terraform plan"
	c := newTrial(t, "terraform")
	c.root("provider", "demo", "~> 1.0")
	c.root("module", "subnet", "~> 1.0")
	c.root("constraint", "subnet", ">= 1.0")
	unrecorded := []string{"provider", "module", "constraint"}
	for _, dir := range unrecorded {
		c.isRefused(dir, "terraform init")
		const deploy = "terraform init; terraform apply -auto-approve; terraform plan -out=.terraform/plan"
		c.passes(c.observe(dir, c.withMirror("sh", "-ec", deploy)...))
		c.isRefused(dir, "terraform init", "terraform plan", "terraform apply .terraform/plan")
		c.passes(c.runLocked(dir, "terraform state list; terraform show; terraform output"))
	}
	c.isRefused("module", "terraform get") // which needs no provider

	// Locking would decide nothing for these.
	c.root("excluded", "demo", "~> 1.0")
	c.root("ignored", "demo", "~> 1.0")
	c.root("single", "demo", "~> 1.1")
	c.root("tracked", "demo", "~> 1.0")
	c.write("tracked/"+stage.LockFile, c.read("provider/"+stage.LockFile))
	c.git("add", "--force", "tracked")
	for _, dir := range []string{"excluded", "ignored", "single", "tracked", "dev", "prod"} {
		c.passes(c.runLocked(dir, initAndPlan))
	}

	c.write("generator/main.tf", localBackend)
	c.write("generator/generated.tf", needs("demo", "~> 1.0"))
	c.lock(0)
	for _, dir := range append(unrecorded, "generator") {
		c.passes(c.runLocked(dir, initAndPlan))
	}
}

// No lock records the provider of a library that only passes it on, so another team's forgotten lock says nothing about that library.
func TestLockedIgnoresAnotherDirectorysChange(t *testing.T) {
	c := newTrial(t, "terraform")
	c.write("inner/main.tf", needs("demo", "~> 1.0"))
	c.write("outer/main.tf", `module "inner" { source = "../inner" }`)
	c.write("prod/call.tf", `module "outer" { source = "../outer" }`)
	c.lock(0)
	c.passes(c.runLocked("outer", "terraform init"))
	c.write("forgotten/main.tf", localBackend)
	c.write("forgotten/call.tf", c.read("prod/call.tf"))
	c.root("another", "demo", "~> 1.0")
	c.isRefused("forgotten", "terraform init")
	c.passes(c.runLocked("outer", "terraform validate"))
}

func TestLockedRefusesAnUnrecordedUnit(t *testing.T) {
	c := newTrial(t, "terragrunt")
	c.write("unit/terragrunt.hcl", "terraform {\n  source = \"..//prod\"\n}\n")
	c.isRefused("unit", "terragrunt plan")
	c.lock(0)
	c.root("forgotten", "demo", "~> 1.0") // which stops no other directory
	c.passes(c.runLocked("unit", "terragrunt plan"))
}
