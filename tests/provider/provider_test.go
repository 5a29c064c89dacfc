package main

import (
	"cmp"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// mainTF uses everything that the provider has.
const mainTF = `terraform {
  required_providers {
    demo = { source = "registry.terraform.io/acme/demo", version = "1.2.3" }
  }
}

provider "demo" {}

provider "demo" {
  alias    = "east"
  greeting = "hello from the east"
}

variable "content" { default = "one" }

resource "demo_file" "note" {
  path    = "note.txt"
  content = var.content
}

resource "demo_pet" "pet" { prefix = "my" }

data "demo_text" "here" { input = "quiet" }

data "demo_text" "east" {
  provider = demo.east
  input    = "quiet"
}

output "upper" { value = data.demo_text.here.upper }
output "greeting" { value = data.demo_text.east.greeting }
output "no_greeting" { value = data.demo_text.here.greeting == null }
output "pet" { value = demo_pet.pet.id }
output "sha256" { value = demo_file.note.sha256 }
`

// mockTest is a test for `terraform test` that writes no file.
const mockTest = `mock_provider "demo" {}

mock_provider "demo" {
  alias = "east"
}

run "mocked" {
  variables { content = "never written" }
  assert {
    condition     = demo_file.note.content == "never written"
    error_message = "The mocked resource lacks its content."
  }
}
`

func TestTerraform(t *testing.T) {
	path, err := exec.LookPath(cmp.Or(os.Getenv("TERRAFORM"), "terraform"))
	switch {
	case err == nil:
		testWith(t, path)
	case os.Getenv("CI") != "":
		t.Fatalf("no terraform: set TERRAFORM or put it on PATH: %v", err)
	default:
		t.Skip("no terraform: set TERRAFORM or put it on PATH")
	}
}

func TestTofu(t *testing.T) {
	path := os.Getenv("TOFU")
	if path == "" {
		t.Skip("TOFU names no tofu binary")
	}
	testWith(t, path)
}

// testWith leads the provider through its life. TestTerraformApply of tests/fakes/registry has it under another address.
func testWith(t *testing.T, program string) {
	if testing.Short() {
		t.Skip("long test") // as testtools.Long, which is in the other Go module
	}
	w := &workspace{T: t, program: program, dir: t.TempDir()}
	w.write("main.tf", mainTF)

	w.run(0, "init", "-plugin-dir="+install(t))
	w.run(0, "validate")
	w.run(2, "plan", "-detailed-exitcode")
	w.run(0, "apply", "-auto-approve")
	w.wantFile("note.txt", "one")
	w.wantOutput("upper", "QUIET")
	w.wantOutput("greeting", "hello from the east")
	w.wantOutput("no_greeting", "true")
	w.wantOutput("sha256", "7692c3ad3540bb803c020b3aee66cd8887123234ea0c6e7143c0add73ff431ed")
	if pet := w.run(0, "output", "-raw", "pet"); !strings.HasPrefix(pet, "my-") || strings.Count(pet, "-") != 2 {
		t.Errorf("pet: found %q, wanted my-ADJECTIVE-ANIMAL", pet)
	}
	w.run(0, "plan", "-detailed-exitcode")

	// Changed content is an update, not a new resource.
	if out := w.run(0, "apply", "-auto-approve", "-var=content=two"); !strings.Contains(out, "1 changed, 0 destroyed") {
		t.Errorf("found no update:\n%s", out)
	}
	w.wantFile("note.txt", "two")

	// A file that is gone is made again.
	if err := os.Remove(filepath.Join(w.dir, "note.txt")); err != nil {
		t.Fatal(err)
	}
	if out := w.run(0, "apply", "-auto-approve"); !strings.Contains(out, "1 added, 0 changed, 0 destroyed") {
		t.Errorf("found no new file:\n%s", out)
	}

	w.run(0, "state", "rm", "demo_file.note")
	w.run(0, "import", "demo_file.note", "note.txt")
	w.run(0, "plan", "-detailed-exitcode")

	w.run(0, "destroy", "-auto-approve")
	w.wantNoFile("note.txt")

	w.write("mock.tftest.hcl", mockTest)
	w.run(0, "test")
	w.wantNoFile("note.txt")
}

// install builds the provider into a folder for -plugin-dir.
func install(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	platform := runtime.GOOS + "_" + runtime.GOARCH
	path := filepath.Join(dir, "registry.terraform.io/acme/demo/1.2.3", platform, "terraform-provider-demo_v1.2.3")
	if runtime.GOOS == "windows" {
		path += ".exe"
	}
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-o", path, ".").CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	return dir
}

// workspace is a folder where terraform or tofu runs.
type workspace struct {
	*testing.T
	program, dir string
}

// run returns what the program printed, and fails the test if the program exits with another code than wanted.
func (w *workspace) run(wantCode int, args ...string) string {
	w.Helper()
	cmd := exec.CommandContext(w.Context(), w.program, args...)
	cmd.Dir = w.dir
	// This Go module cannot import tests/harness/isolate, so it passes none of the user's settings.
	cmd.Env = []string{"HOME=" + w.TempDir(), "TF_CLI_CONFIG_FILE=" + os.DevNull, "TF_CLI_ARGS=-no-color", "CHECKPOINT_DISABLE=1"}
	for _, name := range []string{"PATH", "TMPDIR", "TMP"} {
		cmd.Env = append(cmd.Env, name+"="+os.Getenv(name))
	}
	out, err := cmd.CombinedOutput()
	if exit := (*exec.ExitError)(nil); err != nil && !errors.As(err, &exit) {
		w.Fatal(err)
	}
	if code := cmd.ProcessState.ExitCode(); code != wantCode {
		w.Fatalf("%s: found exit code %d, wanted %d:\n%s", strings.Join(args, " "), code, wantCode, out)
	}
	return string(out)
}

func (w *workspace) write(name, text string) {
	w.Helper()
	if err := os.WriteFile(filepath.Join(w.dir, name), []byte(text), 0o644); err != nil {
		w.Fatal(err)
	}
}

func (w *workspace) wantFile(name, want string) {
	w.Helper()
	if got, err := os.ReadFile(filepath.Join(w.dir, name)); err != nil || string(got) != want {
		w.Errorf("%s: found %q, %v; wanted %q", name, got, err, want)
	}
}

func (w *workspace) wantNoFile(name string) {
	w.Helper()
	if _, err := os.Stat(filepath.Join(w.dir, name)); !errors.Is(err, os.ErrNotExist) {
		w.Errorf("%s: found it, wanted none (%v)", name, err)
	}
}

func (w *workspace) wantOutput(name, want string) {
	w.Helper()
	if got := w.run(0, "output", "-raw", name); got != want {
		w.Errorf("output %s: found %q, wanted %q", name, got, want)
	}
}
