//go:build unix

package main

import (
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/mirror/moduletest"
	"rules_tf_mirror/tools/internal/serve/checkout/records"
	"rules_tf_mirror/tools/internal/serve/copies/modinstall"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/shell"
)

// branchUser runs the real tools in the checkout of a branchTeam.
type branchUser struct {
	*branchTeam
	copy *workingCopy
}

func newBranchUser(t *testing.T, program string) branchUser {
	h := &timeline{T: t, historyTools: findHistoryTools(t, program)}
	w := newBranchTeam(t)
	w.tool = h.tool
	w.write(".gitignore", ".terraform*\n.terragrunt-*\n*.tfstate*\nsaved\n")
	c := h.newWorkingCopy(*w.team, &releases{
		toolScript: "#!/bin/sh\nexec " + shell.Word(h.binary) + " \"$@\"\n", contents: map[string]string{},
	})
	c.team = w.team
	w.repository.Branch("work", w.advance("merged", `output "code" { value = "<merged>" }`))
	return branchUser{w, c}
}

func (u branchUser) run(dir string, args ...string) observation {
	for _, m := range u.servedMirror().Modules {
		u.copy.contents[m.Source+"/"] = fsutil.Load(m.Archive)
	}
	return u.copy.observe(dir, u.copy.withMirror(args...)...)
}

// expect runs a command, which is "silent" about branches, "warned", "downloaded" by the tool, "not planned", or "refused" by --locked.
func (u branchUser) expect(want, dir, command string) {
	u.Helper()
	o := u.run(dir, strings.Fields(command)...)
	got := "silent"
	switch {
	case !o.passed && strings.Contains(o.output, "with_mirror --locked refuses"):
		got = "refused"
	case !o.passed && strings.Contains(o.output, records.ErrSwitchedRef.Error()):
		got = "not planned"
	case !o.passed:
		got = "failed"
	case strings.Contains(o.output, "has no commit of"):
		got = "warned"
	case strings.Contains(o.output, "not locked"):
		got = "downloaded"
	}
	if got != want {
		u.Errorf("%s in %s is %s, want %s:\n%s", command, dir, got, want, o.output)
	}
}

func TestRootModuleReturnsToABranchWithoutLocking(t *testing.T) {
	u := newBranchUser(t, "terraform")
	u.write("BUILD.bazel", "# tf:exclude excluded\n\n"+patternRule)
	u.callRef("excluded", "main")
	u.callRef("dev", "work")
	u.write("library/main.tf", moduletest.Call("shared", u.source, ""))
	u.write("qa/main.tf", callLibrary+localBackend)
	u.lock(0)
	u.commit()
	u.expect("silent", "dev", "--locked terraform init")
	u.expect("silent", "dev", "--locked terraform apply -auto-approve")
	u.expect("silent", "dev", "terraform plan -out=saved")

	u.callRef("dev", "main")
	u.expect("silent", "dev", "--locked terraform apply saved") // before init replaces the files that it was made with
	u.expect("downloaded", "dev", "terraform init")
	u.expect("downloaded", "dev", "terraform plan -detailed-exitcode")
	u.expect("refused", "dev", "--locked terraform plan")
	u.expect("refused", "dev", "--locked terraform init")
	u.expect("silent", "dev", "--locked terraform state list")
	u.expect("silent", "prod", "--locked terraform init")
	u.expect("silent", "qa", "--locked terraform init")
	u.expect("refused", "excluded", "--locked terraform init")
	bundle := t.TempDir() + "/bundle"
	u.copy.passes(".", u.copy.exportCommand(bundle)...)
	u.copy.stops(modinstall.ErrUnverified, "dev", "env", "PATH="+u.copy.outputBase+"/bin:"+u.copy.env.Get("PATH"),
		bundle+"/with_mirror", "--locked", "terraform", "plan")

	u.lock(0)
	u.gate(0)
	u.expect("silent", "dev", "--locked terraform plan")
	u.expectCommits("dev:merged library:merged prod:old qa:merged")
}

func TestReturnToABranchThatAnotherCallFollowsIsNotPlanned(t *testing.T) {
	u := newBranchUser(t, "terraform")
	u.write("prod/trial.tf", moduletest.Call("trial", sourceAt("work"), ""))
	u.lockAndCommit()
	u.write("prod/copy.tf", moduletest.Call("copy", u.source, ""))
	u.expect("silent", "prod", "terraform init")
	u.expect("silent", "prod", "terraform plan")

	u.remove("prod/copy.tf")
	u.replace("prod/trial.tf", "work", "main")
	u.expect("silent", "prod", "terraform init")
	u.expect("not planned", "prod", "terraform plan")
	u.lock(0)
	u.expectCommits("prod:merged")
}

// prod has the shared commit of main, which is older than dev's tag. qa has a newer commit.
func TestSwitchFromATagToALockedBranchPlansTheTip(t *testing.T) {
	u := newBranchUser(t, "terraform")
	u.repository.Tag("v2.0.0", u.advance("released", `resource "terraform_data" "db" {}`))
	u.callRef("dev", "v2.0.0")
	u.callRef("qa", "main")
	u.lock(0)
	u.advance("later", `resource "terraform_data" "db" {}`)
	u.lock(0, "--upgrade="+u.source, "--root=//qa")
	u.commit()
	u.expect("silent", "dev", "terraform init")
	u.expect("silent", "dev", "terraform apply -auto-approve")

	u.callRef("dev", "main")
	u.callRef("new", "main")
	for dir, want := range map[string]string{"dev": "downloaded", "new": "downloaded", "prod": "silent", "qa": "silent"} {
		u.expect(want, dir, "terraform init")
		u.expect(want, dir, "terraform plan")
	}
	u.expect("downloaded", "dev", "terraform plan -detailed-exitcode")

	u.lock(0)
	u.expect("silent", "dev", "terraform plan -detailed-exitcode")
	u.expectCommits("dev:later new:later prod:old qa:later")
}

// prod has the shared commit of main, which is older than the tag. qa has a newer commit.
func TestSwitchInALocalModulePlansTheTip(t *testing.T) {
	u := newBranchUser(t, "terraform")
	const db = `resource "terraform_data" "db" {}`
	u.repository.Tag("v2.0.0", u.advance("released", db))
	follow := func(ref string) {
		for _, dir := range []string{"library", "inner/modules/net"} {
			u.write(dir+"/main.tf", moduletest.Call("shared", sourceAt(ref), ""))
		}
	}
	follow("v2.0.0")
	u.write("steady/main.tf", moduletest.Call("shared", u.source, ""))
	u.write("dev/main.tf", callLibrary+localBackend)
	u.write("inner/main.tf", moduletest.Call("net", "./modules/net", "")+localBackend)
	u.write("qa/main.tf", moduletest.Call("library", "../steady", "")+localBackend)
	u.callRef("wrapped", "v2.0.0")
	u.lock(0)
	u.advance("later", db)
	u.lock(0, "--upgrade="+u.source, "--root=//qa")
	u.commit()

	follow("main")
	u.write("wrapped/main.tf", moduletest.Call("shared", "../steady", "")+localBackend)
	u.write("new/main.tf", moduletest.Call("other", "../steady", "")+localBackend)
	switched := []string{"dev", "inner", "wrapped"}
	for _, dir := range append(switched, "new") {
		u.expect("downloaded", dir, "terraform init")
		u.expect("downloaded", dir, "terraform plan")
	}

	u.remove("new")
	u.lock(0)
	for _, dir := range switched {
		u.expect("silent", dir, "terraform plan")
	}
	u.expectSame("commits", "later later later old later", u.inRuns("dev", "inner", "wrapped", "prod", "qa"))
}

func TestUnitReturnsToABranchWithoutLocking(t *testing.T) {
	u := newBranchUser(t, "terragrunt")
	const generated = "stack/.terragrunt-stack/app"
	follow := func(ref string) {
		u.write("dev/terragrunt.hcl", deploys(sourceAt(ref)))
		u.write("plain/terragrunt.hcl", "")
		u.write("plain/main.tf", moduletest.Call("shared", sourceAt(ref), ""))
		u.write("template/terragrunt.hcl", deploys(sourceAt(ref)))
		u.write("app/main.tf", moduletest.Call("shared", sourceAt(ref), ""))
	}
	u.write("stack/terragrunt.stack.hcl", "unit \"app\" {\n  source = \"../template\"\n  path = \"app\"\n}\n")
	u.write("library/main.tf", moduletest.Call("shared", u.source, ""))
	u.write("qa/terragrunt.hcl", deploys("../library"))
	u.write("local/terragrunt.hcl", deploys("../app"))
	follow("work")
	u.lock(0)
	u.commit()

	follow("main")
	u.expect("silent", "stack", "terragrunt stack generate")
	units := []string{"dev", "plain", "local", generated}
	u.expect("downloaded", "dev", "terragrunt plan")
	u.expect("downloaded", "local", "terragrunt plan")
	for _, dir := range units {
		u.expect("refused", dir, "--locked terragrunt plan")
	}
	u.expect("silent", "qa", "--locked terragrunt plan")
	u.expect("downloaded", "dev", "--locked terragrunt output")

	u.lock(0)
	u.gate(0)
	for _, dir := range units {
		u.expect("silent", dir, "--locked terragrunt plan")
	}
	u.expectMentions(u.run("dev", "terragrunt", "plan").output, map[string]int{"<merged>": 1})
}
