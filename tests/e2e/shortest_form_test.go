package e2e

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rogpeppe/go-internal/txtar"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tests/harness/workspace"
)

// Workspaces that are written by hand, with as few lines as possible. They share a server, and each starts without a history.
func TestShortestForm(t *testing.T) {
	t.Parallel()
	p := newProject(t, workspace.Module{Attrs: []string{`version = "1.15.5"`, `tool_key = "//keys:acme.asc"`}})
	p.write("keys/BUILD.bazel", "")
	p.write("keys/acme.asc", p.reg.DefaultKey().Armored()) // the fixture registry cannot sign as HashiCorp
	p.offer("terraform", "1.15.5", testtools.Terraform(t))
	p.must(workspace.PublishDemo(p.reg.Host(terraformHost), defaultPlatforms, "1.0.0", "1.1.0"))
	p.publishModules()
	p.setEnv("CHECKPOINT_DISABLE=1")
	module := p.read("MODULE.bazel")
	for _, story := range []struct {
		name string
		tell func(*project)
	}{
		{"only Terraform", checkOnlyTerraform},
		{"default file", func(p *project) {
			checkShortStanzas(p)
			checkExplicitDefaults(p)
			checkLockedTFLint(p)
		}},
		{"list", checkHandWrittenList},
		{"only tf.module", checkOnlyModuleTags},
		{"target in a subdirectory", checkTargetInSubdirectory},
		{"frozen workspace", checkFrozenPins},
		{"remote template", checkRemoteTemplate},
	} {
		t.Run(story.name, func(t *testing.T) {
			p := *p
			p.t = t
			p.startOver(module)
			story.tell(&p)
		})
	}
}

// startOver leaves a MODULE.bazel, the packages that it names, and a lock target with only a name.
func (p *project) startOver(module string) {
	entries, err := os.ReadDir(p.ws.Dir)
	p.must(err)
	for _, entry := range entries {
		if name := entry.Name(); name != "keys" && name != "prebuilt" {
			p.must(os.RemoveAll(p.ws.Path(name)))
		}
	}
	p.must(os.RemoveAll(filepath.Join(p.scratch, ".git")))
	p.write("MODULE.bazel", module)
	p.write("BUILD.bazel", fmt.Sprintf(lockBuild, ""))
	p.setDown(false)
	p.commitAbove()
}

// underMirror returns the arguments with which `bazel run` starts a script under with_mirror --locked.
func underMirror(script string) []string {
	return []string{"@tf_toolchains//:with_mirror", "--", "--locked", "sh", "-ec", "export TF_CLI_ARGS=-no-color; " + script}
}

// checkOnlyTerraform needs no lock target, no top-level package and no providers.json.
func checkOnlyTerraform(p *project) {
	p.must(os.Remove(p.ws.Path("BUILD.bazel")))
	p.commitAbove()
	if result := p.pass("run", "@tf_toolchains//:terraform", "--", "version"); !strings.Contains(result.Stdout, "Terraform v") {
		p.t.Errorf("want the real terraform: %s", result)
	}
	same(p.t, "changed files", []string{"?? ws/MODULE.bazel.lock"}, []string{p.git("status", "--porcelain", "ws")})
}

// checkShortStanzas locks with a target that has only a name, and plans offline.
func checkShortStanzas(p *project) {
	const backend = "terraform {\n  backend \"local\" {}\n}\n"
	p.write("app/main.tf", callOf("net", netSource, "~> 5.8")+backend+"output \"path\" {\n  value = module.net.path\n}\n")
	p.write("dev/main.tf", required("~> 1.1")+backend)
	p.write("prod/main.tf", required("~> 1.0")+backend)
	p.lock(0, nil, "--upgrade=acme/demo:1.0.0", "--root=//prod")
	p.pass("run", underMirror("cd prod; terraform init; rm -R .terraform")...)
	base := p.commitAbove() // with the lock file of prod

	p.setDown(true)
	p.reg.Host("github.com").SetDown(true)
	p.reg.Reset()
	plan := p.pass("run", underMirror("cd app; terraform init; terraform plan; cd ../prod; terraform init -upgrade; terraform plan")...)
	if want := `path = ".terraform/modules/net.sub.base `; !strings.Contains(plan.Stdout, want) {
		p.t.Errorf("want %s: %s", want, plan)
	}
	p.git("diff", "--exit-code", "ws/prod")
	if text := p.read("prod/.terraform.lock.hcl"); !strings.Contains(text, `"1.0.0"`) {
		p.t.Errorf("prod has left 1.0.0:\n%s", text)
	}
	p.wantSilence()

	p.write("qa/main.tf", p.read("prod/main.tf"))
	p.fail([]string{"acme/demo", "1.0.0, 1.1.0"}, "run", underMirror("terraform -chdir=qa init")...)
	p.setDown(false)
	p.reg.Host("github.com").SetDown(false)
	p.lock(1, []string{"qa"}, "--check", "--base", base)
	p.lock(0, nil)
	p.pass("run", underMirror("cd qa; terraform init; terraform plan")...)
	p.lock(0, nil, "--check", "--base", base)
}

// checkExplicitDefaults adds the attributes that repeat a default. They change nothing, and a check still notices a new provider.
func checkExplicitDefaults(p *project) {
	before := []string{p.read("providers.json"), p.lockfile()}
	p.setAttribute(`edition = 2, mirror_json = "//:providers.json"`)
	p.lock(0, nil)
	same(p.t, "files", before, []string{p.read("providers.json"), p.lockfile()})
	p.write("new/main.tf", requiring([2]string{"acme/null", "3.2.1"}))
	p.lock(1, []string{"acme/null"}, "--check")
	p.must(os.RemoveAll(p.ws.Path("new")))
}

// checkLockedTFLint lints app, which calls a remote module. The bundle has no server to ask, and nothing else on PATH.
func checkLockedTFLint(p *project) {
	tflint, _ := testtools.TFLint(p.t)
	p.offer("tflint", "0.64.0", tflint)
	p.must(p.ws.Append("MODULE.bazel", "tf.download(tflint_version = \"0.64.0\")\n"))
	p.lock(0, nil)
	p.setEnv("TFLINT_DISABLE_VERSION_CHECK=1")
	version := p.pass("run", "@tf_toolchains//:with_mirror", "--", "tflint", "--version").Stdout
	bundle := filepath.Join(p.scratch, "bundle")
	p.pass("run", "@tf_toolchains//:bundle", "--", bundle)

	p.setDown(true)
	p.reg.Reset()
	p.must(workspace.RemoveAll(p.ws.Path("app/.terraform")))
	environ := []string{"PATH=" + p.t.TempDir(), "HOME=" + p.t.TempDir(), "CHECKPOINT_DISABLE=1", "TFLINT_DISABLE_VERSION_CHECK=1"}
	inBundle := func(script string) string {
		return run(p.t, p.ws.Path("app"), environ, filepath.Join(bundle, "with_mirror"), "--locked", "/bin/sh", "-ec", script)
	}
	if got := inBundle("tflint --version"); strings.TrimSpace(got) != strings.TrimSpace(version) {
		p.t.Errorf("the bundle runs %q, and with_mirror %q", got, version)
	}
	if os.Getenv("TFLINT") != "" { // its stand-in reads no remote module
		const lint = "tflint --call-module-type=all --force"
		inBundle("! " + lint)
		if said := inBundle("terraform init; " + lint); !strings.Contains(said, "terraform_required_version") {
			p.t.Errorf("want a finding:\n%s", said)
		}
	}
	p.wantSilence()
}

// publishOutput publishes a version of a module whose output v has its name and that version. It returns the source.
func (p *project) publishOutput(name, version string) string {
	files := registry.Files{"main.tf": fmt.Sprintf("output \"v\" { value = \"%s %s\" }\n", name, version)}
	p.reg.Host(acmeHost).Module("acme/"+name+"/demo").Version(version, "").Archive(files.TarGz(), 0)
	return acmeHost + "/acme/" + name + "/demo"
}

// wantOfflinePlan fills the caches, and then plans live while every host is down.
func (p *project) wantOfflinePlan(want string) {
	p.t.Helper()
	p.pass("run", underMirror("true")...)
	p.setDown(true)
	p.reg.Reset()
	if plan := p.pass("run", underMirror("cd live; terraform init; terraform plan")...); !strings.Contains(plan.Stdout, want) {
		p.t.Errorf("want %s: %s", want, plan)
	}
	p.wantSilence()
	p.setDown(false)
}

const outputOfCall = "output \"v\" { value = module.m.v }\n"

// checkHandWrittenList serves what mirror and tf.module list, and gets no providers.json.
func checkHandWrittenList(p *project) {
	source := p.publishOutput("listed", "1.0.0")
	p.setAttribute(`mirror = ["acme/demo:~> 1.0"]`)
	p.must(p.ws.Append("MODULE.bazel", fmt.Sprintf("tf.module(source = %q, version = \"~> 1.0\")\n", source)))
	p.write("live/main.tf", required("~> 1.0")+callOf("m", source, "~> 1.0")+outputOfCall)
	p.lock(0, nil)
	if _, err := os.Stat(p.ws.Path("providers.json")); err == nil {
		p.t.Errorf("a workspace with a list has got providers.json:\n%s", p.read("providers.json"))
	}
	p.commitAbove()
	p.publishOutput("listed", "1.1.0")
	p.wantOfflinePlan("listed 1.0.0")
}

// checkOnlyModuleTags locks a workspace whose tag has an older version than the call allows, and which has no providers.json yet.
func checkOnlyModuleTags(p *project) {
	source := p.publishOutput("tagged", "1.0.0")
	p.publishOutput("tagged", "1.1.0")
	p.must(p.ws.Append("MODULE.bazel", fmt.Sprintf("tf.module(source = %q, version = \"1.0.0\")\n", source)))
	p.write("live/main.tf", callOf("m", source, "~> 1.0")+outputOfCall)
	p.pass("build", manifest)
	base := p.commitAbove()
	p.wantOfflinePlan("tagged 1.0.0")

	p.must(workspace.RemoveAll(p.ws.Path("live/.terraform")))
	p.lock(0, nil)
	p.lock(0, nil, "--check", "--base", base)
	p.wantOfflinePlan("tagged 1.0.0")
}

// checkTargetInSubdirectory replaces a list with a mirror_json that does not exist yet. The lock target has only a name, so it cannot
// know which directories to read, and must not take that for a workspace without providers.
func checkTargetInSubdirectory(p *project) {
	const target, list = "//terraform:providers_lock", `mirror = ["acme/null:~> 3.0", "acme/random:~> 3.0"]`
	p.write("terraform/BUILD.bazel", p.read("BUILD.bazel"))
	p.write("BUILD.bazel", "")
	p.write("terraform/a/main.tf", requiring([2]string{"acme/null", "~> 3.0"}))
	p.write("terraform/b/main.tf", requiring([2]string{"acme/random", "~> 3.0"}))
	p.setAttribute(fmt.Sprintf("lock_target = %q, %s", target, list))
	p.pass("run", target)
	p.commitAbove()

	p.replace("MODULE.bazel", list, `mirror_json = "//:providers.json"`)
	result := p.bazel("run", target)
	for _, version := range []string{"acme/null/3.2.1", "acme/random/3.3.2"} {
		if p.facts()["verified/"+terraformHost+"/"+version] == nil {
			p.t.Errorf("%s has left the lock file: %s", version, result)
		}
	}
}

// checkFrozenPins locks a workspace of an earlier commit, in which prod and a unit have older versions than dev.
func checkFrozenPins(p *project) {
	_, helper, _ := strings.Cut(p.read("MODULE.bazel"), `use_repo(tf, "tf_toolchains")`)
	archive, err := txtar.ParseFile("testdata/41411a2c.txtar")
	p.must(err)
	for _, file := range archive.Files {
		p.write(file.Name, string(file.Data))
	}
	p.write("MODULE.bazel", strings.Replace(p.read("MODULE.bazel"), "MODULE_DIR", moduleDir, 1)+helper)
	base := p.commitAbove()
	tree := func() string { return p.pass("run", "--lockfile_mode=off", "//:providers_lock", "--", "--tree").Stdout }
	evidence := func() map[string]map[string]any { // the versions files replace the selections
		facts := p.facts()
		maps.DeleteFunc(facts, func(key string, _ map[string]any) bool { return strings.Contains(key, "resolve/") })
		return facts
	}
	p.reg.Reset()
	facts, versions := evidence(), tree()
	p.pass("run", "--lockfile_mode=off", "//:providers_lock", "--", "--check", "--base", base)
	p.git("diff", "--exit-code")

	p.lock(0, nil)
	p.lock(0, nil, "--check", "--base", base)
	if diff := cmp.Diff(facts, evidence()) + cmp.Diff(versions, tree()); diff != "" || !strings.Contains(versions, "3.1.0") {
		p.t.Errorf("the lock has changed (-before +after):\n%s\n%s", diff, versions)
	}
	if text := p.read("prod/locked.tfversions"); !strings.Contains(text, `"3.1.0"`) || !strings.Contains(text, `"1.0.0"`) {
		p.t.Errorf("prod's file lacks its versions:\n%s", text)
	}
	p.wantSilence()
}
