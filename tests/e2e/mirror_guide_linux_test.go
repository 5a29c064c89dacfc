package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"rules_tf_mirror/tests/bazelregistry"
	"rules_tf_mirror/tests/registry"
	"rules_tf_mirror/tests/testtools"
	"rules_tf_mirror/tests/workspace"
)

// docs/start/lock-providers.md and the workflow of docs/integrations/ci.md, followed literally, give plain terraform its providers in a job
// without Go and without a request. The first guide and the README show what the commands print.
func TestMirrorGuide(t *testing.T) {
	t.Parallel()
	requireFacts(t)
	guide := string(readFile(t, moduleDir, "docs", "start", "lock-providers.md"))
	commands := snippets(t, guide, `\n\n    bazel (run .*)`)
	outputs := snippets(t, guide, "(?s)```text\n(.*?)```")
	readme := string(readFile(t, moduleDir, "README.md"))
	for _, text := range commands {
		if !strings.Contains(readme, text) {
			t.Errorf("the README lacks this text of the guide:\n%s", text)
		}
	}
	if shown := snippets(t, readme, "(?s)```text\n(.*?)```")[0]; !strings.HasPrefix(outputs[0], shown) {
		t.Errorf("the README shows another first lock than the guide:\n%s", shown)
	}
	follow := func(p *project, step int) {
		args := strings.Fields(commands[step])
		result := p.pass(args[0], args[1:]...)
		if step == 0 && strings.Contains(result.Stderr, "DEBUG") {
			t.Errorf("the first lock has a DEBUG line:\n%s", result.Stderr)
		}
		got := regexp.MustCompile(`wrote /.*/`).ReplaceAllString(result.Stdout, "wrote /src/infrastructure/")
		if !strings.HasPrefix(got, outputs[step]) {
			t.Errorf("bazel %s printed:\n%s\nThe guide shows:\n%s", commands[step], got, outputs[step])
		}
	}

	p := newMirrorOnlyProject(t)
	checkShownFiles(p, readme)
	modules := p.serveBazelModules()
	follow(p, 0)
	checkRecordCommand(p)
	p.pass("build", "--lockfile_mode=error", "@tf_toolchains//:with_mirror", syncTarget)
	if strings.Contains(p.lockfile(), bazelregistry.KotlinExtension) {
		t.Error("the lock target has loaded the toolchain of another language")
	}
	steps := p.workflowSteps(blockUnder(t, "integrations/ci.md", "Add the workflow", "yaml"))
	upgrade := checkUpgradeJob(p, modules, steps)

	job := p.newJob("job")
	job.restore(upgrade)
	job.setEnv("PATH=" + pathWithoutGo(t))
	p.reg.Reset()
	modules.Reset()
	modules.SetDown(true)
	// The variables of with_mirror outlast other builds.
	out := job.runSteps("pull_request", slices.Insert(slices.Clone(steps), 2, "bazel build //:providers_lock")...)
	if !strings.Contains(out, "The configuration is valid") {
		t.Errorf("the workflow does not validate:\n%s", out)
	}
	job.must(os.RemoveAll(job.ws.Path("live/.terraform")))
	if plan := job.paste(".", snippets(t, guide, "(?s)```sh\n(.*?)```")[0]); !strings.Contains(plan, "1 to add") {
		t.Errorf("want a plan with 1 to add:\n%s", plan)
	}
	checkHooks(job)
	checkAtlantis(job)
	checkMatrix(job)
	if requests := modules.Requests(); len(requests) > 0 {
		t.Errorf("the job has requested Bazel's modules: %q", requests)
	}

	modules.SetDown(false)
	follow(job, 1)
	checkUntrustedLockfiles(job, steps[0])
	p.wantSilence()
}

// checkMatrix runs the steps that the CI guide adds to the workflow.
func checkMatrix(job *project) {
	added := blockUnder(job.t, "integrations/ci.md", "Plan one directory in each job", "yaml")
	fill, plan, _ := strings.Cut(added, "  plan:\n")
	steps := slices.Concat(job.workflowSteps("jobs:\n  validate:\n    steps:\n"+fill), job.workflowSteps("jobs:\n  plan:\n"+plan))
	job.must(os.RemoveAll(job.ws.Path("live/.terraform")))
	variables := fmt.Sprintf("export DIR=live BAZEL='%s'", job.ws.Bazel)
	if out := job.runSteps("pull_request", slices.Insert(steps, 0, variables)...); !strings.Contains(out, "1 to add") {
		job.t.Errorf("the matrix does not plan:\n%s", out)
	}
}

// checkAtlantis runs the steps of the workflow as Atlantis does: a variable gets all output of its command, and the built-in steps run
// the server's own terraform.
func checkAtlantis(job *project) {
	page := string(readFile(job.t, moduleDir, "docs", "integrations", "terragrunt.md"))
	commands := snippets(job.t, page, `(?m)^ +command: (.*)`)
	script := fmt.Sprintf("%s\nexport %s=\"$({ %s; } 2>&1)\"\n", commands[0], snippets(job.t, page, `(?m)^ +name: (.*)`)[0], commands[1])
	for _, step := range snippets(job.t, page, `(?m)^ +- (\w+)$`) {
		script += fmt.Sprintf("'%s' %s -input=false\n", testtools.Terraform(job.t), step)
	}
	job.must(os.RemoveAll(job.ws.Path("live/.terraform")))
	if out := job.paste("live", script); !strings.Contains(out, "1 to add") {
		job.t.Errorf("the steps for Atlantis do not plan:\n%s", out)
	}
}

// docs/integrations/terragrunt.md, followed literally, plans dependent units in a new checkout while the registry is down.
func TestTerragruntGuide(t *testing.T) {
	t.Parallel()
	requireFacts(t)
	terragrunt := testtools.Optional(t, "TERRAGRUNT")
	steps := snippets(t, string(readFile(t, moduleDir, "docs", "integrations", "terragrunt.md")), "(?s)```sh\n(.*?)```")
	p := newGuideProject(t)
	var isSourceDown atomic.Bool
	source := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if isSourceDown.Load() {
			t.Error("the new checkout has requested the source")
			return
		}
		_, _ = w.Write(registry.Files{"app/main.tf": required("~> 2.0") + petNamed}.TarGz())
	}))
	defer source.Close()
	p.must(p.ws.Append(".gitignore", ".terragrunt-cache/\n"))
	p.write("modules/db/main.tf", required("~> 1.0")+"resource \"demo_pet\" \"pet\" { prefix = \"db\" }\n"+
		"output \"name\" { value = demo_pet.pet.prefix }\n")
	p.write("live/db/terragrunt.hcl", "terraform {\n  source = \"../../modules//db\"\n}\n")
	p.write("live/app/terragrunt.hcl", fmt.Sprintf(dependentUnit, source.URL))
	p.paste(".", steps[0])
	p.must(p.ws.Commit(t.Context()))
	p.pass("build", "@tf_toolchains//:with_mirror")
	p.shutdown()

	job := p.newJob("job")
	job.must(job.ws.Restore(p.ws))
	job.setEnv("PATH=" + filepath.Dir(terragrunt) + ":" + pathWithoutGo(t))
	p.reg.Host(terraformHost).SetDown(true)
	p.reg.Reset()
	isSourceDown.Store(true)
	if plans := job.paste(".", steps[1]); strings.Count(plans, "1 to add") != 2 || !strings.Contains(plans, `"pending"`) {
		t.Errorf("want two plans, one with the mock output of the other:\n%s", plans)
	}
	for unit, version := range map[string]string{"live/db": "1.1.0", "live/app": "2.0.0"} {
		if lock := job.read(unit + "/.terraform.lock.hcl"); !strings.Contains(lock, `"`+version+`"`) {
			t.Errorf("%s did not install %s:\n%s", unit, version, lock)
		}
	}
	job.pass("run", "//:providers_lock", "--", "--check", "--base="+workspace.BaseRef) // with the lock files that Terragrunt has written
	job.pass("run", "//:sync")
	if got := job.paste(".", "bazel query --output=package //..."); strings.TrimSpace(got) != "modules/db" {
		t.Errorf("want no package in Terragrunt's cache, got:\n%s", got)
	}
	p.wantSilence()

	// Bazel marks its vendor directory, so sync and fmt leave a module there alone.
	const crooked = "locals {\na=1\n}\n"
	job.paste(".", "bazel vendor --vendor_dir=third_party --repo=@tf_toolchains")
	job.write("third_party/net/main.tf", crooked)
	job.paste(".", "bazel run //:sync -- --check\nbazel run @tf_toolchains//:fmt")
	if got := job.read("third_party/net/main.tf"); got != crooked {
		t.Errorf("fmt has changed the vendor directory:\n%s", got)
	}
}

const petNamed = `variable "name" {}
resource "demo_pet" "pet" { prefix = var.name }
`

const dependentUnit = `terraform {
  source = "%s/catalog.tar.gz//app"
}

dependency "db" {
  config_path  = "../db"
  mock_outputs = { name = "pending" }
}

inputs = { name = dependency.db.outputs.name }
`

// newGuideProject is a repository after tools/install.
func newGuideProject(t *testing.T) *project {
	p := newGuideRepository(t)
	_, err := p.ws.Install(t.Context(), moduleDir, "--version=1.15.5")
	p.must(err)
	p.trustFixtureTerraform()
	return p
}

// newGuideRepository is an empty repository, whose registry has the real terraform.
func newGuideRepository(t *testing.T) *project {
	p := bareProject(t, testtools.RequireBazel(t), t.TempDir())
	p.reg = registry.Start(t)
	p.must(p.ws.Connect(p.reg))
	p.newOutputBase("developer")
	p.must(workspace.ServeDemo(p.reg.Host(terraformHost), defaultPlatforms))
	p.reg.Host(acmeHost).Provider("acme/widget").Version("1.4.0", defaultPlatforms)
	p.reg.Tool("terraform").Version("1.15.5", defaultPlatforms).Program(hostPlatform(), testtools.Terraform(t))
	return p
}

// trustFixtureTerraform is needed because the fixture registry cannot sign as HashiCorp.
func (p *project) trustFixtureTerraform() {
	p.write("acme.asc", p.reg.DefaultKey().Armored())
	p.must(p.ws.Append("MODULE.bazel", "tf.download(tool_key = \"//:acme.asc\")\n"))
}

// newMirrorOnlyProject has two root modules, and no BUILD file for them.
func newMirrorOnlyProject(t *testing.T) *project {
	p := newGuideProject(t)
	p.write("live/main.tf", required("~> 1.0")+"resource \"demo_pet\" \"pet\" { prefix = \"my\" }\n")
	p.write("other/main.tf", "terraform {\n  required_providers {\n    widget = { source = \""+acmeHost+"/acme/widget\" }\n  }\n}\n")
	return p
}

// paste runs a script of the manual in a directory of the workspace, with that workspace's server. It returns the standard output.
func (p *project) paste(dir, script string) string {
	return run(p.t, filepath.Join(p.ws.Dir, dir), p.ws.Env, "bash", "-ec", p.prelude()+script)
}

// prelude defines bazel for a script.
func (p *project) prelude() string {
	ws := p.ws
	rc := filepath.Join(p.t.TempDir(), "bazelrc")
	p.must(os.WriteFile(rc, fmt.Appendf(nil, "common --repository_cache='%s' %s\n", ws.RepositoryCache, strings.Join(ws.Flags, " ")), 0o644))
	return "export CHECKPOINT_DISABLE=1 TF_CLI_ARGS=-no-color\n" +
		fmt.Sprintf("client() { '%s' --nohome_rc --bazelrc='%s' --output_base='%s' --max_idle_secs=300 '%s' \"$@\"; }\n",
			ws.Bazel, rc, ws.OutputBase, strings.Join(ws.Startup, "' '")) + likeBazel93
}
