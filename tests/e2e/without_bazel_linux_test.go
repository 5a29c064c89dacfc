package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tests/harness/workspace"
)

// The short commands start Bazel only to resolve and to download, and otherwise do what they would do with it. The workspace hosts the
// archive and the helper, and leaves the repository cache where Bazel has it by default.
func TestWithoutBazel(t *testing.T) {
	t.Parallel()
	requireFacts(t)
	w := newHostedWorkspace(t)
	w.lockAndCommit()
	w.checkSettings()
	w.checkNewClone()
	w.checkVerdicts()
	w.checkExamples()
	w.checkUnrecordedPlatform()
}

// hostedWorkspace counts how often its short commands start Bazel.
type hostedWorkspace struct {
	*project
	installed string // MODULE.bazel, as the installer has written it
	launcher  string // the Bazel of the short commands
	starts    string // a file to which that adds a line
}

func newHostedWorkspace(t *testing.T) hostedWorkspace {
	w := hostedWorkspace{project: newGuideRepository(t)}
	w.ws.RepositoryCache = ""
	w.setEnv("USER=example") // Bazel names its directory after the user
	_, err := w.ws.Install(t.Context(), moduleDir, "--version=1.15.5", "--url=https://files.acme.dev/rules")
	w.must(err)
	w.installed = w.read("MODULE.bazel")
	for _, pattern := range []string{"rules_tf_mirror-*", "tfmirror-*"} {
		files, _ := filepath.Glob(w.ws.Path(".rules_tf_mirror/" + pattern)) // the pattern is valid
		for _, file := range files {
			w.reg.Host("files.acme.dev").File("/rules/"+filepath.Base(file), readFile(t, file))
			w.must(os.Remove(file))
		}
	}
	w.trustFixtureTerraform()

	w.starts = filepath.Join(w.scratch, "starts")
	w.launcher = filepath.Join(t.TempDir(), "bazel") // see addShortCommands
	testtools.WriteScript(t, w.launcher, fmt.Sprintf("#!/bin/sh\necho \"$1\" >> '%s'\nexec '%s' \"$@\"\n", w.starts, w.writeClient()))
	return w
}

// typeShort runs a script with the short commands on PATH. It returns the standard output, and whether Bazel has started.
func (w hostedWorkspace) typeShort(script string) (out string, hasStarted bool) {
	w.t.Helper()
	w.must(os.WriteFile(w.starts, nil, 0o644))
	out = w.paste(".", "export BAZEL='"+w.launcher+"' PATH=$PWD/.rules_tf_mirror/bin:$PATH\n"+script)
	return out, len(readFile(w.t, w.starts)) > 0
}

func (w hostedWorkspace) wantBazel(want bool, script string) (out string) {
	w.t.Helper()
	out, got := w.typeShort(script)
	if got != want {
		w.t.Errorf("Bazel has started: %v, want %v, for:\n%s", got, want, script)
	}
	return out
}

// includedTags sets what the examples leave at its default.
const includedTags = `tf = use_extension("@rules_tf_mirror//tf:extensions.bzl", "tf_repositories")
tf.download(mirror = ["registry.acme.dev/acme/widget:~> 1.4"])
tf.download(
    exclude_versions = ["acme/demo:2.0.0"],
    mirror_json = "//:providers.json",
    other_versions = ["1.16.7"],
    tflint_config = "//:.tflint.hcl",
    tflint_version = "0.64.0",
)
`

const rulesetConfig = `plugin "terraform" {
  enabled = true
  source  = "github.com/terraform-linters/tflint-ruleset-terraform"
  version = "0.15.0"
}
`

// lockAndCommit locks a provider, a registry module and a Git module for live, whose .terraform.lock.hcl is committed.
func (w hostedWorkspace) lockAndCommit() {
	net := w.reg.Host("git.acme.dev").Repository("net")
	net.Tag("v1.0.0", net.Commit(registry.Files{"main.tf": `output "name" { value = "net" }`}))
	w.publishLabel("1.0.0")
	w.reg.Tool("tflint").Version("0.64.0", defaultPlatforms)
	w.reg.Tool("tflint-ruleset-terraform").Version("0.15.0", defaultPlatforms)
	w.write("live/main.tf", required("~> 1.0")+callOf("label", "acme/label/demo", "~> 1.0")+
		callOf("net", "git::"+net.URL()+"?ref=v1.0.0", "")+"resource \"demo_pet\" \"pet\" { prefix = module.label.text }\n")
	w.write(".tflint.hcl", rulesetConfig)
	w.write("providers.json", "[]\n")
	w.write("more.MODULE.bazel", includedTags)
	w.must(w.ws.Append("MODULE.bazel", "include(\"//:more.MODULE.bazel\")\n"))

	w.lock(0, nil)                                  // tflock would stop the server, whose next start takes longer than all checks
	w.wantBazel(true, "terraform -chdir=live init") // the cache has no package yet
	w.commitAll()
	w.paste(".", "git add --force "+liveLock)
	w.lock(0, nil)
	w.commitAll()
}

func (w hostedWorkspace) checkSettings() {
	w.wantSettingsOfBazel()

	w.must(w.ws.Append(".bazelrc", "build --@rules_tf_mirror//tf:version=1.16.7 --no@rules_tf_mirror//tf:fast_plans\n"))
	w.must(w.ws.Append("more.MODULE.bazel", fmt.Sprintf("tf.download(signers = {%q: [%q]})\n", widget, strings.Repeat("AB", 20))))
	derived := w.wantSettingsOfBazel()
	for _, want := range []string{`"version_forced":true`, `"fast_plans":false`, `"distrusted":true`} {
		if !strings.Contains(derived, want) {
			w.t.Errorf("the settings lack %s:\n%s", want, derived)
		}
	}
	w.paste(".", "git reset --hard")
}

// checkNewClone has nothing but the repository cache.
func (w hostedWorkspace) checkNewClone() {
	w.must(workspace.RemoveAll(filepath.Join(w.scratch, "home", ".cache", "rules_tf_mirror")))
	w.project = w.newJob("clone")
	w.reg.Reset()
	out := w.wantBazel(false, "tflock --check --base HEAD\ncd live\nterraform init\nwith_mirror --locked terraform plan")
	if !strings.Contains(out, "1 to add") {
		w.t.Errorf("want a plan with 1 to add:\n%s", out)
	}
	w.wantSilence()
}

// checkExamples compares the settings of each workspace in e2e. It gives them the installer's override in place of their own.
func (w hostedWorkspace) checkExamples() {
	override := regexp.MustCompile(`(?ms)^(archive|local_path)_override\(.*?^\)\n`)
	helper := regexp.MustCompile(`(?ms)^tfmirror = .*?^tfmirror\.cached\(.*?^\)\n`)
	examples, _ := filepath.Glob(filepath.Join(moduleDir, "e2e", "*", "MODULE.bazel")) // the pattern is valid
	w.reg.Tool("terragrunt").Version("1.0.6", defaultPlatforms)
	w.reg.Tool("terraform-docs").Version("0.20.0", defaultPlatforms)
	w.reg.Host(terraformHost).Provider("hashicorp/random").Version("3.9.0", defaultPlatforms)
	w.publishNull(terraformHost)
	for _, file := range examples {
		dir := filepath.Dir(file)
		w.t.Log(dir)
		w.paste(".", "git rm -rq . ':!.rules_tf_mirror' ':!.bazelversion'; git clean -dfxq\n"+
			"git -C '"+dir+"' ls-files -z . ':!.bazelversion' | tar -c -C '"+dir+"' --null -T - | tar -x")
		w.write("MODULE.bazel", override.ReplaceAllString(w.read("MODULE.bazel"), "")+
			override.FindString(w.installed)+helper.FindString(w.installed))
		if filepath.Base(dir) == "smoke" { // it has no tool, which a bundle needs
			w.must(w.ws.Append("MODULE.bazel", fmt.Sprintf("tf.local(terraform = %q)\n", testtools.Terraform(w.t))))
		} else {
			w.trustFixtureTerraform()
			w.must(w.ws.Append("MODULE.bazel", fmt.Sprintf("tf.download(signers = {%q: [%q]})\n",
				terraformHost+"/hashicorp", w.reg.DefaultKey().Fingerprint())))
		}
		w.commitAll() // or the lock file would count as deleted
		w.lock(0, nil)
		w.wantSettingsOfBazel()
		w.paste(".", "git add --all; git reset --hard HEAD~")
	}
}

// checkUnrecordedPlatform is a colleague's machine of a kind for which the installer has not compiled the helper.
func (w hostedWorkspace) checkUnrecordedPlatform() {
	w.replace("MODULE.bazel", `"`+hostPlatform()+`"`, `"darwin_arm64"`)
	w.replace(".rules_tf_mirror/checksums", hostPlatform()+"=", "darwin_arm64=")
	w.paste(".", "git clean -dfx")
	w.wantBazel(true, "terraform -chdir=live init")
	if out := w.wantBazel(false, "terraform -chdir=live plan"); !strings.Contains(out, "1 to add") {
		w.t.Errorf("want a plan with 1 to add:\n%s", out)
	}
}
