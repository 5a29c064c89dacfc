package check

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/params"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/targets/run/staging"
	"rules_tf_mirror/tools/internal/targets/run/usercheck"
)

// project is a workspace with one module, live, and what Bazel makes of its targets.
type project struct {
	t              *testing.T
	workspace, bin string
	tool           provider.Tool
	program        string
	config         string // name of a file in the workspace, for tflint or terraform-docs
	check          usercheck.Check
	mirror         stage.Mirror
	hasNetwork     bool
}

// withBoth runs a test with terraform, and with tofu where TOFU names one.
func withBoth(t *testing.T, test func(t *testing.T, p *project)) {
	t.Run("terraform", func(t *testing.T) { test(t, newProject(t, provider.Terraform, testtools.Terraform(t))) })
	t.Run("tofu", func(t *testing.T) { test(t, newProject(t, provider.OpenTofu, testtools.Tofu(t))) })
}

func newProject(t *testing.T, tool provider.Tool, program string) *project {
	if runtime.GOOS == "windows" {
		t.Skip("the targets of these tests are links without .exe; TestOnline has real ones")
	}
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	p := &project{
		t: t, workspace: dir + "/ws", bin: dir + "/bin", tool: tool, program: program,
	}
	t.Setenv("HOME", dir)
	t.Setenv("TF_CLI_CONFIG_FILE", "")
	t.Setenv("CHECKPOINT_DISABLE", "1")
	t.Setenv("BUILD_WORKSPACE_DIRECTORY", p.workspace)
	return p
}

func (p *project) write(name, text string) {
	p.t.Helper()
	path := filepath.Join(p.workspace, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		p.t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		p.t.Fatal(err)
	}
}

// run builds a target and starts it. It returns the exit code and what was printed.
func (p *project) run(command string, args ...string) (code int, out string, err error) {
	p.t.Helper()
	runfiles := p.bin + "/target.runfiles"
	if err := os.RemoveAll(runfiles); err != nil {
		p.t.Fatal(err)
	}
	files := map[string]string{}
	paths, _ := filepath.Glob(p.workspace + "/live/*.*")
	var names []string
	for _, path := range paths {
		name := "_main/live/" + filepath.Base(path)
		isTest := strings.Contains(name, "tftest")
		if !strings.Contains(name, "tfstate") && (!isTest || command == "test") {
			files[name], names = path, append(names, name)
		}
	}
	module := staging.Module{
		Tool: p.tool, Label: "//live:live", Dir: "_main/live", Files: files, Tests: command == "test",
		Out: runfiles + "/_main/live/target.stage", Mirror: p.mirror,
	}
	if command == "custom" {
		module.PrivateState = p.check.NeedsProviders
		module.NoProviders = !p.check.NeedsProviders
	}
	if err := staging.Run(module); err != nil {
		p.t.Fatal(err)
	}
	for _, name := range names {
		if err := os.Symlink(files[name], filepath.Join(runfiles, name)); err != nil {
			p.t.Fatal(err)
		}
	}
	beside := map[string]string{"terraform": p.program}
	if p.config != "" {
		beside[p.config] = filepath.Join(p.workspace, p.config)
	}
	for name, path := range beside {
		if err := os.Symlink(path, filepath.Join(runfiles, name)); err != nil {
			p.t.Fatal(err)
		}
	}
	text, _ := json.Marshal(map[string]any{"run": Job{
		Command: command, Tool: string(p.tool), Program: "terraform", Files: names,
		Stage: "_main/live/target.stage", Module: "_main/live", Label: "//live:live", Check: p.check, RequiresNetwork: p.hasNetwork,
	}})
	if err := os.WriteFile(p.bin+"/target.params.json", text, 0o644); err != nil {
		p.t.Fatal(err)
	}
	target, err := params.Open(p.bin+"/target.params.json", os.Getenv)
	if err != nil {
		p.t.Fatal(err)
	}
	reader, writer, err := os.Pipe()
	if err != nil {
		p.t.Fatal(err)
	}
	printed := make(chan string)
	go func() {
		text, _ := io.ReadAll(reader)
		printed <- string(text)
	}()
	code, err = Run(context.Background(), target, args, process.Terminal{
		Stdout: writer, Stderr: writer, Foreground: func(bool) {},
	})
	writer.Close()
	return code, <-printed, err
}

// want runs a target that must end with an exit code and print some words.
func (p *project) want(code int, words, command string, args ...string) {
	p.t.Helper()
	got, out, err := p.run(command, args...)
	if err != nil {
		got, out = 1, out+err.Error()
	}
	if got != code || !strings.Contains(out, words) {
		p.t.Fatalf("%s %q: exit code %d, want %d and %q in:\n%s", command, args, got, code, words, out)
	}
}

const counter = `variable "text" {
  type    = string
  default = "one"
}

resource "terraform_data" "it" {
  input = var.text
}

output "it" {
  value = terraform_data.it.output
}
`

func TestChecks(t *testing.T) { withBoth(t, testChecks) }

func testChecks(t *testing.T, p *project) {
	p.write("live/main.tf", counter)
	p.want(0, "The configuration is valid", "validate")
	p.want(0, "", "check-format")

	p.write("live/empty.tf", "")
	p.write("live/main.tf", strings.TrimSpace(counter))
	p.want(0, "", "check-format")

	p.write("live/main.tf", strings.Replace(counter, "= string", "=   string", 1))
	p.want(1, "-  type    =   string", "check-format")
	p.write("live/main.tf", strings.Replace(counter, "var.text", "var.other", 1))
	p.want(1, "undeclared", "validate")
	p.write("live/main.tf", "module \"a\" {\n  source = \"../a\"\n}\n")
	p.want(1, "Add to deps of //live:live", "validate")
}

// The module configures two of its aliases itself, and leaves the third to its caller.
func TestFormatSkipsVendorDirectory(t *testing.T) {
	withBoth(t, func(t *testing.T, p *project) {
		const crooked = "locals {\na=1\n}\n"
		p.write("live/main.tf", counter)
		p.write("third_party/bazel/VENDOR.bazel", "")
		p.write("third_party/bazel/net/main.tf", crooked)
		p.want(0, "", "format", "-check", "-recursive")

		p.write("third_party/own.tf", crooked)
		p.write("-values/prod.tfvars", "a=1\n")
		p.want(3, "prod.tfvars\nthird_party/own.tf\n", "format", "-check")
		p.want(0, "own.tf", "format")
		p.want(0, "", "format", "-check")
		p.want(3, "net/main.tf", "format", "-check", "third_party")
	})
}

func TestFormatCheckPrintsNoValues(t *testing.T) {
	withBoth(t, func(t *testing.T, p *project) {
		p.write("live/main.tf", counter)
		for _, text := range []string{`a="hunter2"`, `a = "hunter2`, "a = <<END\nhunter2\n", "a = [\n\"hunter2\"\n\"hunter2\"]"} {
			p.write("live/terraform.tfvars", text+"\n")
			_, out, err := p.run("check-format")
			if out += fmt.Sprint(err); err == nil || strings.Contains(out, "hunter2") || !strings.Contains(out, "live/terraform.tfvars") {
				t.Errorf("the check must fail with the file's name, and no value:\n%s", out)
			}
		}
	})
}

// Before Terraform 1.3, fmt takes only one directory.
func TestFormatCheckNamesOneDirectory(t *testing.T) {
	p := newProject(t, provider.Terraform, t.TempDir()+"/terraform")
	testtools.WriteScript(t, p.program, "#!/bin/sh\ntest $# = 3\n")
	p.write("live/main.tf", counter)
	p.want(0, "", "check-format")
}

func TestAliases(t *testing.T) {
	withBoth(t, func(t *testing.T, p *project) {
		p.write("live/main.tf", `terraform {
  required_providers {
    terraform = {
      source                = "terraform.io/builtin/terraform"
      configuration_aliases = [terraform.east, terraform.west, terraform.north]
    }
  }
}
provider "terraform" { alias = "east" }
resource "terraform_data" "east" { provider = terraform.east }
resource "terraform_data" "north" { provider = terraform.north }
`)
		p.write("live/west.tf.json", `{"provider": {"terraform": [{"alias": "west"}]}}`)
		p.want(0, "The configuration is valid", "validate")
		p.write("live/north.tf", `provider "terraform" { alias = "north" }`)
		p.want(0, "The configuration is valid", "validate")
	})
}

// What terraform cannot know about Bazel stands behind its errors.
func TestHints(t *testing.T) { withBoth(t, testHints) }

func testHints(t *testing.T, p *project) {
	for _, function := range []string{"file", "filesha256"} {
		p.write("live/main.tf", "output \"it\" {\n  value = "+function+"(\"./templates/of/the/day/motd.tftpl\")\n}\n")
		p.want(1, "Add the file to data of the tf_module", "validate")
	}
	p.write("live/main.tf", "terraform {\n  required_version = \"0.1.0\"\n}\n")
	if p.tool == provider.Terraform { // a tofu without a release's version accepts any
		p.want(1, "other_versions", "validate")
	}
}
