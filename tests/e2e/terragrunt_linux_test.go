package e2e

import (
	"os"
	"path"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
)

// The steps of TestEachDirectoryRunsItsVersion that concern a locked Terragrunt.

// nestedTerragrunt fails a plan unless the locked Terragrunt is on the PATH of a hook.
const nestedTerragrunt = `terraform {
  before_hook "nested" {
    commands = ["plan"]
    execute  = ["terragrunt", "--version"]
  }
}
`

// addOtherTerragrunt puts one on PATH that must never run.
func addOtherTerragrunt(p *project) {
	other := filepath.Join(p.t.TempDir(), "terragrunt")
	testtools.WriteScript(p.t, other, "#!/bin/sh\necho the Terragrunt on PATH\nexit 1\n")
	p.setEnv("PATH=" + filepath.Dir(other) + ":" + os.Getenv("PATH"))
}

func checkLockedTerragrunt(p *project, release *registry.Release) {
	if got := p.facts()["tool/terragrunt/1.0.6/"+hostPlatform()]["sha256"]; got != release.SHA256(hostPlatform()) {
		p.t.Errorf("the lock has the checksum %v", got)
	}
	if bom := p.lock(0, nil, "--sbom").Stdout; strings.Count(bom, "pkg:golang/") != 3 {
		p.t.Errorf("want a purl for Terragrunt and for each Terraform:\n%s", bom)
	}
}

// checkTerragruntOnDemand takes the lines that set up a shell, which has run only terraform so far.
func checkTerragruntOnDemand(p *project, shell string) {
	if fetched := p.external("terragrunt"); len(fetched) > 0 {
		p.t.Errorf("fetched without a need: %q", fetched)
	}
	if said := p.paste(".", shell+"terragrunt --version"); !strings.Contains(said, "terragrunt version") {
		p.t.Errorf("on demand, another program has run: %s", said)
	}
}

// checkRefusedTerragrunt expects that neither an unverified Terragrunt runs, nor the one on PATH in its place.
func checkRefusedTerragrunt(p *project, locked *registry.Release) {
	lockfile := p.lockfile()
	p.write("MODULE.bazel.lock", strings.ReplaceAll(lockfile, locked.SHA256(hostPlatform()), strings.Repeat("a", 64)))
	p.lock(4, []string{"terragrunt"}, "--check")
	p.write("MODULE.bazel.lock", lockfile)

	runsNothing := func(cause string) {
		if result := p.fail([]string{cause}, "run", "@tf_toolchains//:with_mirror", "--", "terragrunt", "--version"); result.Stdout != "" {
			p.t.Errorf("a program has run: %s", result)
		}
	}
	stranger := registry.NewKey(registry.KeyOptions{})
	p.reg.Tool("terragrunt").Version("1.0.7", defaultPlatforms).Key(stranger)
	p.replace("MODULE.bazel", `"1.0.6"`, `"1.0.7"`)
	p.lock(4, []string{stranger.Fingerprint()})
	runsNothing(stranger.Fingerprint())

	swapped := p.reg.Tool("terragrunt").Version("1.0.8", defaultPlatforms)
	swapped.Answer(path.Base(swapped.URL(hostPlatform())), []byte("other bytes"))
	p.replace("MODULE.bazel", `"1.0.7"`, `"1.0.8"`)
	runsNothing(swapped.SHA256(hostPlatform()))
}

// checkLockFilesOfUnits follows the manual's step for removing the rules. Git ignores lock files, and Terragrunt's copies have some too.
func checkLockFilesOfUnits(p *project) {
	const leftByHook = "mkdir module; touch module/.terraform.lock.hcl\n"
	activate := p.exportClient() + "source ../.rules_tf_mirror/activate\n"
	p.paste("units", activate+leftByHook+blockUnder(p.t, "reference/install.md", "Keep the versions of units", "sh"))
	const want = "units/app/.terraform.lock.hcl\nunits/db/.terraform.lock.hcl\n"
	if got := p.paste(".", "git ls-files '*.terraform.lock.hcl'"); got != want {
		p.t.Errorf("Git tracks the lock files %q, want %q", got, want)
	}
	p.wantInstalled("units/app", "1.1.0")
	p.wantInstalled("units/db", "1.1.0")
	p.lock(0, nil, "--check", "--base=HEAD")
}

// checkGuardAgainstPlainTerragrunt gives a unit the manual's guard. Locking reads that unit without the variable that the guard needs.
func checkGuardAgainstPlainTerragrunt(p *project, plain string) {
	p.write("units/guarded/terragrunt.hcl", blockUnder(p.t, "integrations/shells.md", "Make plain Terraform fail", "hcl"))
	p.lock(0, nil, "--check")
	p.paste("units/guarded", "bazel run @tf_toolchains//:with_mirror -- terragrunt render")
	if said := p.paste("units/guarded", "! '"+plain+"' render 2>&1"); !strings.Contains(said, "TFMIRROR_PATH") {
		p.t.Errorf("plain Terragrunt has failed for another reason: %s", said)
	}
	p.must(os.RemoveAll(p.ws.Path("units/guarded")))
}
