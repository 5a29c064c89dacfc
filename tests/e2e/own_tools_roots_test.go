package e2e

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tests/harness/testtools"
)

// shareServer makes //tf:roots use the server of the project.
func (p *project) shareServer() {
	script := filepath.Join(p.scratch, "bazel.sh")
	testtools.WriteScript(p.t, script, fmt.Sprintf("#!/bin/sh\nexec %q %s \"$@\"\n", p.ws.Bazel, p.ws.LauncherOptions()))
	p.setEnv("BAZEL=" + script)
	p.write(".bazelrc", p.read(".bazelrc")+"common --repository_cache="+p.ws.RepositoryCache+"\n")
}

// wantRoots runs //tf:roots, and compares each root's label, status, number of deletions and checks.
func (p *project) wantRoots(exitCode int, want string, args ...string) {
	p.t.Helper()
	result := p.bazel("run", append([]string{rootsTarget, "--", "--json"}, args...)...)
	var summary struct {
		Roots []struct {
			Label, Status string
			Counts        struct{ Destroy int }
			Checks        []struct{ Name, Status string }
		}
	}
	err := json.Unmarshal([]byte(result.Stdout), &summary)
	if got := fmt.Sprint(summary.Roots); err != nil || got != want || result.ExitCode != exitCode {
		p.t.Fatalf("got %s, want %s and exit code %d: %s", got, want, exitCode, result)
	}
}

// checkPolicy takes a deletion through a review. The pet stands for the database.
func (p *project) checkPolicy() {
	p.t.Helper()
	p.shareServer()
	p.replace("policy/policy.rego", "aws_db_instance", "demo_pet")
	p.write("pet/backend.tf", localState)
	p.pass("run", syncTarget)
	p.pass("run", "//pet:tf", "--", "apply", "-auto-approve", "-no-color")
	const denial = "demo_pet.pet would be deleted"
	p.fail([]string{denial}, "run", "//pet:tf", "--", "destroy", "-auto-approve", "-no-color")

	const blocked = "[{//pet:tf failed {1} [{policy failed}]}]"
	p.wantRoots(1, blocked, "destroy", "--auto-approve", "//pet:tf")
	p.write("pet/main.tf", required("1.0.0"))
	plans := filepath.Join(p.scratch, "plans")
	p.wantRoots(1, blocked, "plan", "--out", plans)
	if text := p.read("../plans/summary.md"); !strings.Contains(text, "policy") || strings.Contains(text, denial) {
		p.t.Errorf("want the check's name, and not its output:\n%s", text)
	}
	p.wantRoots(1, blocked, "apply", "--from", plans, "--auto-approve")
	p.wantRoots(0, "[{//pet:tf applied {1} [{policy overridden}]}]", "apply", "--from", plans, "--auto-approve", "--override-check=policy")
}

func (p *project) shell(script string) string {
	p.t.Helper()
	cmd := exec.CommandContext(p.t.Context(), "sh", "-ec", script)
	cmd.Dir = p.ws.Dir
	cmd.Env = p.ws.Env
	out, err := cmd.CombinedOutput()
	if err != nil {
		p.t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return string(out)
}

// checkBuiltProvider rebuilds a provider that one of two roots uses.
func (p *project) checkBuiltProvider() {
	p.t.Helper()
	p.shell("mkdir provider && cp '" + testtools.Provider(p.t) + "' provider/binary")
	p.write("provider/source.txt", "first")
	p.write("provider/BUILD.bazel", `load("@rules_tf_mirror//tf:defs.bzl", "tf_provider")

genrule(name = "link", srcs = ["binary", "source.txt"], outs = ["linked"], cmd = "cat $(SRCS) >$@", executable = True)

tf_provider(name = "provider", binary = ":link", source = "`+acmeHost+`/acme/demo", version = "0.1.0")
`)
	p.write("library/main.tf", strings.Replace(required("~> 0.1"), "acme/", acmeHost+"/acme/", 1)+"\nresource \"demo_pet\" \"pet\" {}\n")
	p.write("library/a.tftest.hcl", "run \"a\" {}\n")
	p.write("live/main.tf", localState+"\n"+callOf("library", "../library", ""))
	p.reg.Reset()
	p.pass("run", syncTarget)
	tests := []string{"//library:all", "//live:all", "//pet:all"}
	p.test(tests...)
	p.pass("run", "//live:tf", "--", "plan", "-no-color")
	p.wantSilence()
	p.write(".gitignore", "/bazel-*\n*.tfstate*\n/provider/binary\n")
	p.shell("git init -q && git add -A && git commit -qm test")

	p.write("provider/source.txt", "second")
	same(p.t, "after a rebuild", []string{"//library:library.test", "//library:library.validate", "//live:live.validate"}, p.test(tests...))
	p.fail(nil, "run", "//live:tf", "--", "apply", "-input=false", "-no-color")
	p.wantRoots(0, "[{//live:tf applied {0} [{policy passed}]}]", "apply", "--changed=HEAD", "--auto-approve")
	p.pass("run", syncTarget)
	same(p.t, "changed files", []string{"M", "provider/source.txt"}, strings.Fields(p.shell("git status --porcelain")))
}
