package e2e

import (
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tests/registry"
	"rules_tf_mirror/tests/testtools"
)

const (
	withMirrorTarget = "@tf_toolchains//:with_mirror"
	otherTerragrunt  = "the Terragrunt on PATH"
)

const unitWithHook = `terraform {
  source = "../../modules//name"

  before_hook "nested" {
    commands = ["plan"]
    execute  = ["terragrunt", "--version"]
  }
}

dependency "old" {
  config_path = "../old"
}

inputs = { name = dependency.old.outputs.name }
`

// A repository with version files gets the real Terragrunt and two versions of Terraform, with no edit but the test's key.
func TestLockedTerragrunt(t *testing.T) {
	t.Parallel()
	requireFacts(t)
	terragrunt := testtools.Optional(t, "TERRAGRUNT")
	p := newGuideRepository(t)
	p.replaceGitHub()
	p.offer("terraform", "1.5.7", testtools.OldestTerraform(t))
	release := p.reg.Tool("terragrunt").Version("1.0.6", defaultPlatforms).Program(hostPlatform(), terragrunt)
	p.write(".terragrunt-version", "1.0.6\n")
	p.write(".terraform-version", "1.15.5\n")
	p.write("modules/name/main.tf", "variable \"name\" {}\noutput \"name\" { value = var.name }\n")
	p.write("live/old/.terraform-version", "1.5.7\n")
	p.write("live/old/terragrunt.hcl", "terraform {\n  source = \"../../modules//name\"\n}\ninputs = { name = \"first\" }\n")
	p.write("live/new/terragrunt.hcl", unitWithHook)
	_, err := p.ws.Install(t.Context(), moduleDir)
	p.must(err)
	p.trustFixtureTerraform()
	decoy := filepath.Join(t.TempDir(), "terragrunt")
	testtools.WriteScript(t, decoy, "#!/bin/sh\necho "+otherTerragrunt+"\n")
	p.setEnv("PATH=" + filepath.Dir(decoy) + ":" + os.Getenv("PATH"))

	p.lock(0, nil)
	p.must(p.ws.Commit(t.Context()))
	if got := p.facts()["tool/terragrunt/1.0.6/"+hostPlatform()]["sha256"]; got != release.SHA256(hostPlatform()) {
		t.Errorf("the lock has the checksum %v", got)
	}
	if bom := p.lock(0, nil, "--sbom").Stdout; strings.Count(bom, "pkg:golang/") != 3 {
		t.Errorf("want a purl for Terragrunt and for each Terraform:\n%s", bom)
	}
	checkTerragruntOnDemand(p)
	p.paste("live", "bazel run "+withMirrorTarget+" -- --locked terragrunt run --all --non-interactive apply")
	for unit, version := range map[string]string{"old": "1.5.7", "new": "1.15.5"} {
		states, _ := filepath.Glob(filepath.Join(p.ws.Dir, "live", unit, ".terragrunt-cache/*/*/name/terraform.tfstate"))
		if len(states) != 1 || !strings.Contains(string(readFile(t, states[0])), `"terraform_version": "`+version+`"`) {
			t.Errorf("want one state of %s by %s: %q", unit, version, states)
		}
	}
	checkTerragruntInBundle(p)
	checkRefusedTerragrunt(p, release)
}

func checkTerragruntOnDemand(p *project) {
	client := filepath.Join(p.t.TempDir(), "bazel") // with the startup options that users have in .bazelrc
	testtools.WriteScript(p.t, client, "#!/bin/bash\n"+p.prelude()+"\nclient \"$@\"\n")
	shell := "export BAZEL='" + client + "'\n" +
		`eval "$(bazel run --@rules_tf_mirror//tf:on_demand ` + withMirrorTarget + ` -- --env=sh)"` + "\n"
	p.paste(".", shell+"terraform version")
	if fetched := p.external("terragrunt"); len(fetched) > 0 {
		p.t.Errorf("fetched without a need: %q", fetched)
	}
	if said := p.paste(".", shell+"terragrunt --version"); !strings.Contains(said, "terragrunt version") {
		p.t.Errorf("on demand, another program has run: %s", said)
	}
}

// checkTerragruntInBundle plans in a job that has no store yet, no network, and neither Terraform nor Terragrunt on PATH.
func checkTerragruntInBundle(p *project) {
	bundle, job := filepath.Join(p.t.TempDir(), "bundle"), p.t.TempDir()
	p.pass("run", "@tf_toolchains//:bundle", "--", bundle)
	p.reg.Reset()
	plans := run(p.t, filepath.Join(p.ws.Dir, "live"), []string{"PATH=" + job, "HOME=" + job, "CHECKPOINT_DISABLE=1"},
		filepath.Join(bundle, "with_mirror"), "--locked", "terragrunt", "run", "--all", "plan")
	if strings.Count(plans, "No changes.") != 2 || !strings.Contains(plans, "terragrunt version") {
		p.t.Errorf("want two plans without changes, and the hook's line:\n%s", plans)
	}
	p.wantSilence()
}

// checkRefusedTerragrunt expects that neither an unverified Terragrunt runs, nor the one on PATH in its place.
func checkRefusedTerragrunt(p *project, locked *registry.Release) {
	lockfile := p.lockfile()
	p.write("MODULE.bazel.lock", strings.ReplaceAll(lockfile, locked.SHA256(hostPlatform()), strings.Repeat("a", 64)))
	p.lock(4, []string{"terragrunt"}, "--check")
	p.write("MODULE.bazel.lock", lockfile)

	runsNothing := func(cause string) {
		if result := p.fail([]string{cause}, "run", withMirrorTarget, "--", "terragrunt", "--version"); result.Stdout != "" {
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
