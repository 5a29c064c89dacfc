package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tests/harness/workspace"
)

const ownWithMirror = "@tf_toolchains//:with_mirror"

// A team follows docs/integrations/bazel.md as printed, offline and in the sandbox. live locks 1.1.0 of the provider and 1.0.0 of the
// module, although its constraints also allow the newer versions of dev.
func TestOwnTargets(t *testing.T) {
	t.Parallel()
	requireFacts(t)
	p := newOwnTargetsProject(t)
	g := readPages(t, filepath.Join(moduleDir, "docs", "integrations", "bazel.md"))
	delete(g.pending, shellFunctions) // TestGuides types them at a terminal
	g.writeScripts(p)

	g.follow(p, "Run a script")
	p.wantInstalled("live", "1.1.0")
	if state := p.read("live/terraform.tfstate"); !strings.Contains(state, "label 1.0.0") {
		t.Errorf("the script has applied another module:\n%s", state)
	}
	checkScriptsDirectory(p)

	outdated := strings.ReplaceAll(p.read("live/.terraform.lock.hcl"), `"1.1.0"`, `"1.2.0"`) // Git ignores it, and srcs has it
	p.write("live/.terraform.lock.hcl", outdated)
	wantVersionsOfLive(t, g.follow(p, "Test with providers and modules"))
	g.follow(p, "Generate a file")
	if schema := p.read("bazel-bin/schema/schema.json"); !strings.Contains(schema, `"demo_pet"`) {
		t.Errorf("the schema lacks the provider's resource:\n%s", schema)
	}
	checkLockedVersionsInLinkTrees(p)
	if got := p.read("live/.terraform.lock.hcl"); got != outdated {
		t.Errorf("the checkout's lock file has changed:\n%s", got)
	}

	g.follow(p, "Write a rule")
	p.write("format/BUILD.bazel", "load(\":format.bzl\", \"formatted\")\n\nformatted(name = \"neat\", src = \"crooked.txt\")\n")
	p.write("format/crooked.txt", "a=1\n")
	p.pass("build", "//format:neat")
	if got := p.read("bazel-bin/format/neat.tf"); got != "a = 1\n" {
		t.Errorf("the rule has written %q", got)
	}
	g.follow(p, "Build an image")
	checkLayer(p)
	p.fail([]string{"other_versions"}, "build", "@tf_toolchains//:program", "--@rules_tf_mirror//tf:version=1.2.3")
	p.wantSilence()
	g.wantAllFollowed()
}

func newOwnTargetsProject(t *testing.T) *project {
	p := newGuideProject(t)
	p.must(p.ws.Append(".bazelrc", "build --experimental_convenience_symlinks=normal\n")) // the outputs are read in bazel-bin
	p.serveBazelModules()
	p.must(p.ws.Append("MODULE.bazel", `bazel_dep(name = "rules_shell", version = "0.6.1")`+"\n"))
	p.must(p.ws.Append(".bazelrc", "build --nosandbox_default_allow_network\n"+
		"build --action_env=CHECKPOINT_DISABLE=1 --test_env=CHECKPOINT_DISABLE=1\n"))
	p.must(p.ws.Append(".gitignore", ".terraform.lock.hcl\n*.tfstate*\n"))
	const pet = "resource \"demo_pet\" \"pet\" { prefix = module.label.text }\n"
	p.write("live/main.tf", required("~> 1.0")+callOf("label", "acme/label/demo", "~> 1.0")+pet+"module \"lib\" { source = \"../lib\" }\n")
	p.write("lib/main.tf", required("~> 1.0")+"resource \"terraform_data\" \"db\" {}\n")
	p.write("lib/BUILD.bazel", "load(\"@rules_tf_mirror//tf:defs.bzl\", \"tf_module\")\n\n"+
		"tf_module(name = \"lib\", visibility = [\"//visibility:public\"])\n")
	p.publishLabel("1.0.0")
	p.lock(0, nil)

	p.publishDemo("1.2.0")
	p.publishLabel("1.1.0")
	p.write("dev/main.tf", required("~> 1.2")+callOf("label", "acme/label/demo", "~> 1.1")+pet)
	p.lock(0, nil)
	p.must(p.ws.Commit(t.Context()))
	p.pass("build", ownWithMirror)
	p.setDown(true)
	p.reg.Reset()
	return p
}

// writeScripts takes the bash blocks out of all tasks. Each is an executable file that its second line names.
func (g guides) writeScripts(p *project) {
	for heading, blocks := range g.pending {
		g.pending[heading] = slices.DeleteFunc(blocks, func(b block) bool {
			if b.language == "bash" {
				p.writeScript(strings.TrimPrefix(strings.Split(b.text, "\n")[1], "# "), b.text)
			}
			return b.language == "bash"
		})
	}
}

func (p *project) writeScript(name, text string) {
	p.must(os.MkdirAll(filepath.Dir(p.ws.Path(name)), 0o755))
	testtools.WriteScript(p.t, p.ws.Path(name), text)
}

// declareScript declares //own, in whose script $tool is the path of a target.
func (p *project) declareScript(tool, script string, data ...string) {
	p.writeScript("own/own.sh", "#!/bin/sh -e\ntool=$PWD/$TOOL\n"+script+"\n")
	p.write("own/BUILD.bazel", fmt.Sprintf(`load("@rules_shell//shell:sh_binary.bzl", "sh_binary")

sh_binary(name = "own", srcs = ["own.sh"], data = ["%s"], env = {"TOOL": "$(rootpath %s)"})
`, strings.Join(append(data, tool), `", "`), tool))
}

// checkScriptsDirectory stands in prod, and runs a script that destroys preview. Another script enters its own directory.
func checkScriptsDirectory(p *project) {
	hasResource := func(dir string) bool { return strings.Contains(p.read(dir+"/terraform.tfstate"), `"db"`) }
	for _, dir := range []string{"prod", "preview"} {
		p.write(dir+"/main.tf", "resource \"terraform_data\" \"db\" {}\n")
	}
	for tool, command := range map[string]string{"@tf_toolchains//:terraform": "", ownWithMirror: "terraform"} {
		p.declareScript(tool, fmt.Sprintf(`"$tool" %[1]s apply -auto-approve
cd "$BUILD_WORKSPACE_DIRECTORY/preview"
"$tool" %[1]s apply -auto-approve
"$tool" %[1]s destroy -auto-approve`, command))
		p.paste("prod", "bazel run //own")
		if !hasResource("prod") || hasResource("preview") {
			p.t.Errorf("with %s, want a resource only in prod", tool)
		}

		p.declareScript(tool, `cd "$(dirname "$0")"`+"\n"+`"$tool" `+command+` destroy -auto-approve 2>&1 || echo "exit $?"`)
		out := p.paste("prod", "bazel run //own")
		if !strings.Contains(out, "$BUILD_WORKING_DIRECTORY") || !strings.Contains(out, "exit 1") || !hasResource("prod") {
			p.t.Errorf("with %s, want a stop in bazel-bin that spares prod:\n%s", tool, out)
		}
		p.must(os.Remove(p.ws.Path("prod/terraform.tfstate")))
	}
}

// checkLockedVersionsInLinkTrees plans in the runfiles of `bazel run`, and in a genrule.
func checkLockedVersionsInLinkTrees(p *project) {
	const plan = "--locked sh -c 'cd live && terraform init && terraform plan && terraform version' 2>&1"
	p.declareScript(ownWithMirror, "cd lib\n\"$tool\" "+strings.Replace(plan, "live", "../live", 1), "//live")
	wantVersionsOfLive(p.t, p.paste(".", "bazel run //own"))

	p.write("own/BUILD.bazel", fmt.Sprintf(`genrule(name = "own", srcs = ["//lib", "//live"], outs = ["plan.txt"], tools = [%q], cmd = %q)`,
		ownWithMirror, "$(execpath "+ownWithMirror+") "+strings.Replace(plan, "2>&1", "> $@ 2>&1", 1)))
	p.pass("build", "//own")
	wantVersionsOfLive(p.t, p.read("bazel-bin/own/plan.txt"))

	// The shared module has no file of its own, and two versions of the mirror satisfy it.
	p.write("own/BUILD.bazel", fmt.Sprintf(`genrule(name = "own", srcs = ["//lib"], outs = ["init.txt"], tools = [%q], cmd = %q)`,
		ownWithMirror, "$(execpath "+ownWithMirror+") --locked terraform -chdir=lib init > $@"))
	p.pass("build", "//own")
	if output := p.read("bazel-bin/own/init.txt"); !strings.Contains(output, "acme/demo v1.1.0") {
		p.t.Errorf("lib does not run its locked version:\n%s", output)
	}
}

var versionsInOutput = regexp.MustCompile(`"label [\d.]+"|provider \S+/demo v[\d.]+`)

func wantVersionsOfLive(t *testing.T, output string) {
	t.Helper()
	want := []string{`"label 1.0.0"`, "provider " + terraformHost + "/acme/demo v1.1.0"}
	if got := versionsInOutput.FindAllString(output, -1); !slices.Equal(got, want) || strings.Contains(output, "tfmirror: warning") {
		t.Errorf("got %q, want %q and no warning:\n%s", got, want, output)
	}
}

// checkLayer runs the layer's terraform as an image would. /usr/share is among the default XDG_DATA_DIRS.
func checkLayer(p *project) {
	image := p.t.TempDir()
	defer func() { p.must(workspace.RemoveAll(filepath.Join(image, "usr"))) }()
	p.must(os.WriteFile(filepath.Join(image, "main.tf"), []byte(required("1.1.0")), 0o644))
	p.paste(".", fmt.Sprintf(`tar -C '%[1]s' -xf bazel-bin/image/layer.tar
cd '%[1]s'
test ! -L usr/bin/terraform
XDG_DATA_DIRS=$PWD/usr/share usr/bin/terraform init`, image))
}
