package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tests/registry"
	"rules_tf_mirror/tests/testtools"
	"rules_tf_mirror/tests/workspace"
)

// docs/start/lock-providers.md, followed literally, gives plain terraform its providers in a job without Go and without a request. The page
// and the README show what the commands print.
func TestMirrorGuide(t *testing.T) {
	t.Parallel()
	requireFacts(t)
	guide := string(readFile(t, moduleDir, "docs", "start", "lock-providers.md"))
	declaration := snippets(t, guide, "(?s)```starlark\n(.*?)```")[0]
	commands := snippets(t, guide, `(?m)^    bazel (run .*)`)
	outputs := snippets(t, guide, "(?s)```text\n(.*?)```")
	readme := string(readFile(t, moduleDir, "README.md"))
	for _, text := range append([]string{declaration, outputs[0]}, commands...) {
		if !strings.Contains(readme, text) {
			t.Errorf("the README lacks this text of the guide:\n%s", text)
		}
	}
	follow := func(p *project, step int) {
		args := strings.Fields(commands[step])
		if got := p.pass(args[0], args[1:]...).Stdout; !strings.HasPrefix(got, outputs[step]) {
			t.Errorf("bazel %s printed:\n%s\nThe guide shows:\n%s", commands[step], got, outputs[step])
		}
	}

	p := newMirrorOnlyProject(t, declaration)
	follow(p, 0)
	p.must(p.ws.Commit(t.Context()))
	p.pass("build", "@tf_toolchains//:mirror_tree")
	p.shutdown()

	job := p.newJob("job")
	job.must(job.ws.Restore(p.ws))
	job.setEnv("PATH=" + pathWithoutGo(t))
	p.reg.Reset()
	follow(job, 1)
	script := shellFunctions(t, job.ws) + snippets(t, guide, "(?s)```sh\n(.*?)```")[0] + "terraform -chdir=live plan -no-color"
	if plan := run(t, job.ws.Dir, job.ws.Env, "bash", "-ec", script); !strings.Contains(plan, "1 to add") {
		t.Errorf("want a plan with 1 to add:\n%s", plan)
	}
	p.wantSilence()
}

// newMirrorOnlyProject is a Terraform repository after tools/install, with declaration in place of the installer's tf.download.
func newMirrorOnlyProject(t *testing.T, declaration string) *project {
	p := bareProject(t, testtools.RequireBazel(t), t.TempDir())
	p.reg = registry.Start(t)
	p.must(p.ws.Connect(p.reg))
	p.newOutputBase("developer")
	p.must(workspace.ServeDemo(p.reg.Host(terraformHost), defaultPlatforms))
	p.reg.Host(acmeHost).Provider("acme/widget").Version("1.4.0", defaultPlatforms)
	p.reg.Tool("terraform").Version("1.15.5", defaultPlatforms)

	p.write("live/main.tf", required("~> 1.0")+"resource \"demo_pet\" \"pet\" { prefix = \"my\" }\n")
	_, err := p.ws.Install(t.Context(), moduleDir, "--version=1.15.5")
	p.must(err)
	p.replace("MODULE.bazel", snippets(t, p.read("MODULE.bazel"), `(?s)(tf\.download\(.*?\n\)\n)`)[0], declaration)
	p.write("acme.asc", p.reg.DefaultKey().Armored()) // the fixture registry cannot sign as HashiCorp
	p.must(p.ws.Append("MODULE.bazel", "tf.download(tool_key = \"//:acme.asc\")\n"))
	return p
}

// shellFunctions defines bazel and terraform for a script, so that it uses the workspace's server.
func shellFunctions(t *testing.T, ws *workspace.Workspace) string {
	rc := filepath.Join(t.TempDir(), "bazelrc")
	if err := os.WriteFile(rc, fmt.Appendf(nil, "common --repository_cache='%s'\n", ws.RepositoryCache), 0o644); err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("export CHECKPOINT_DISABLE=1\nterraform() { '%s' \"$@\"; }\n", testtools.Terraform(t)) +
		fmt.Sprintf("bazel() { '%s' --nohome_rc --bazelrc='%s' --output_base='%s' --max_idle_secs=300 '%s' \"$@\"; }\n",
			ws.Bazel, rc, ws.OutputBase, strings.Join(ws.Startup, "' '"))
}
