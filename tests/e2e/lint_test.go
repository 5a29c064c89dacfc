package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tests/harness/workspace"
)

// offer adds a release of a tool, with a program that runs here.
func (p *project) offer(tool, version, program string) *registry.Release {
	p.t.Helper()
	return p.reg.Tool(tool).Version(version, defaultPlatforms).Program(hostPlatform(), testtools.Starter(p.t, program))
}

// A workspace with two modules. tflint looks at both, and at the one in the other's place. The documentation is written
// into the checkout, and compared.
func TestLint(t *testing.T) {
	t.Parallel()
	p := newProject(t, workspace.Module{
		Attrs: []string{`tflint_version = "0.64.0"`, `tfdoc_version = "0.20.0"`}, Register: true,
		Deps: []string{fmt.Sprintf("tf.local(terraform = %q)", testtools.Terraform(t))},
	})
	tflint, program := testtools.TFLint(t)
	p.offer("tflint", "0.64.0", tflint)
	ruleset := p.offer("tflint-ruleset-terraform", "0.17.0", program)
	p.offer("terraform-docs", "0.20.0", testtools.TerraformDocs(t))
	p.write(".bazelrc", "test --test_output=errors\n")
	p.writeModule("modules/net", `terraform {
  required_version = ">= 1.9"
}

variable "unused" {
  type = string
}
`)
	p.writeModule("live", `terraform {
  required_version = ">= 1.9"
}

module "net" {
  source = "../modules/net"
  unused = "a"
}
`, `deps = ["//modules/net"]`)
	p.write("live/README.md", "# Live\n")
	const finding = `modules/net/main.tf:5:1: Warning - variable "unused" is declared but not used`

	// Nothing is downloaded for a module itself, and a test gets only its own tool.
	p.pass("build", "//live")
	p.wantRequests(map[string]int{registry.EndpointSums: 2, registry.EndpointOther: 2})
	p.pass("test", "//live:live.lint")
	p.wantRequests(map[string]int{registry.EndpointZip: 1, registry.EndpointOther: 1})
	p.setAttribute(`mirror = ["acme/null:3.2.1"]`)
	same(t, "with another provider", nil, p.test("//live:live.lint"))
	p.fail([]string{finding}, "test", "//modules/net:net.lint")
	p.pass("test", "//modules/net:net.lint", "--test_arg=--minimum-failure-severity=error")

	// The ruleset of its own release, by the file that tflint reads without Bazel too.
	p.write(".tflint.hcl", `plugin "terraform" {
  enabled = true
  preset  = "recommended"
  source  = "github.com/terraform-linters/tflint-ruleset-terraform"
  version = "0.17.0"
}
`)
	p.setAttribute(`tflint_config = "//:.tflint.hcl"`)
	p.fail([]string{finding}, "test", "//modules/net:net.lint")
	p.pass("test", "//live:live.lint")
	people := p.bazel("run", "@tf_toolchains//:tflint", "--", "--chdir=modules/net", "--format=compact")
	if people.ExitCode != 2 || !strings.Contains(people.Stdout, finding) {
		t.Errorf("want exit code 2 and %s: %s", finding, people)
	}

	// README.md of a module. Folders without one get none.
	p.fail([]string{"live/README.md is out of date", "+<!-- BEGIN_TF_DOCS -->", "bazel run @tf_toolchains//:docs"},
		"test", "//live:live.docs")
	if text := p.read("live/README.md"); text != "# Live\n" {
		t.Errorf("the test has changed the file:\n%s", text)
	}
	if out := p.pass("run", "@tf_toolchains//:docs").Stdout; out != "wrote live/README.md\n" {
		t.Errorf("printed %q", out)
	}
	p.pass("test", "//live:live.docs")
	p.write("live/variables.tf", "variable \"more\" {\n  type = string\n}\n")
	p.fail([]string{"more"}, "test", "//live:live.docs")

	// All of it is recorded, and whoever edits that is found out.
	facts := p.facts()
	key := "tool/tflint-ruleset/terraform-linters/tflint-ruleset-terraform/0.17.0/" + hostPlatform()
	if diff := cmp.Diff(map[string]any{
		"download_url": ruleset.URL(hostPlatform()), "sha256": ruleset.SHA256(hostPlatform()), "tier": "checksum",
	}, facts[key]); diff != "" {
		t.Errorf("%s (-want +got):\n%s", key, diff)
	}
	p.pass("build", "//:providers_lock")
	p.start(p.ws.Dir, 0, []string{"MODULE.bazel.lock is up to date. Versions verified: 4."}, "--check")
	p.replace("MODULE.bazel.lock", ruleset.SHA256(hostPlatform()), strings.Repeat("e", 64))
	p.start(p.ws.Dir, 4, []string{"tflint-ruleset-terraform 0.17.0: verification failed"}, "--check")
}
