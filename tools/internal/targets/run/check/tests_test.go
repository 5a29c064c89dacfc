package check

import (
	"encoding/xml"
	"errors"
	"os"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/provider"
)

func TestTests(t *testing.T) { withBoth(t, testTests) }

func testTests(t *testing.T, p *project) {
	if !testtools.AtLeast(t, p.program, "1.6.0") {
		t.Skip("this terraform has no test files")
	}
	p.write("live/notes.txt", "original")
	p.write("live/main.tf", counter+`resource "terraform_data" "writes" {
  provisioner "local-exec" { command = "test ! -L notes.txt && echo changed > notes.txt" }
}`)
	p.write("live/main.tftest.hcl", `run "first" {}
run "second" {
  assert {
    condition     = output.it == "one"
    error_message = "it is <${output.it}>"
  }
}
`)
	t.Setenv("TF_VAR_text", "two") // the shell's, under `bazel run`
	p.want(0, "2 passed", "test")
	if text, _ := os.ReadFile(p.workspace + "/live/notes.txt"); string(text) != "original" {
		t.Errorf("the test has written %q into the checkout", text)
	}
	if _, _, err := p.run("test", "-filter=other.tftest.hcl"); !errors.Is(err, errNoRuns) {
		t.Errorf("got %v, want %v", err, errNoRuns)
	}

	t.Setenv("BUILD_WORKSPACE_DIRECTORY", "") // now it is from --test_env
	for _, args := range [][]string{nil, {"-json"}} {
		t.Setenv("XML_OUTPUT_FILE", t.TempDir()+"/test.xml")
		p.want(1, "1 failed", "test", args...)
		var report struct {
			Cases []junitCase `xml:"testsuite>testcase"`
		}
		text, _ := os.ReadFile(os.Getenv("XML_OUTPUT_FILE"))
		err := xml.Unmarshal(text, &report)
		if c := report.Cases; err != nil || len(c) != 2 || c[0] != (junitCase{Name: "first", Class: "main.tftest.hcl"}) ||
			c[1].Failure == nil || !strings.Contains(*c[1].Failure, "it is <two>") {
			t.Errorf("%q: %v\n%s", args, err, text)
		}
	}
}

func TestStateOfFailedCleanup(t *testing.T) {
	p := newProject(t, provider.OpenTofu, testtools.Tofu(t))
	p.write("live/main.tf", `resource "terraform_data" "stuck" {
  provisioner "local-exec" {
    when    = destroy
    command = "false"
  }
}`)
	p.write("live/main.tftest.hcl", `run "first" {}`)
	outputs := t.TempDir()
	t.Setenv("TEST_UNDECLARED_OUTPUTS_DIR", outputs)
	p.want(0, "1 passed", "test") // nothing real is left
	p.hasNetwork = true
	p.want(1, "has left resources", "test")
	if text, err := os.ReadFile(outputs + "/errored_test.tfstate"); !strings.Contains(string(text), "stuck") {
		t.Errorf("the state is lost: %v", err)
	}
}
