package check

import (
	"errors"
	"os"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
)

func TestLint(t *testing.T) {
	program, _ := testtools.TFLint(t)
	p := newProject(t, "tflint", program)
	p.config = "tflint.hcl"
	p.write("tflint.hcl", "plugin \"terraform\" {\n  enabled = true\n  preset  = \"recommended\"\n}\n")
	p.write("live/main.tf", "terraform {\n  required_version = \">= 1\"\n}\n\nvariable \"unused\" {\n  type = string\n}\n")
	t.Setenv("TFLINT_PLUGIN_DIR", "of the user")
	const finding = "live/main.tf:5:1: Warning - variable \"unused\" is declared but not used"
	p.want(2, finding, "lint")
	p.want(0, "", "lint", "--minimum-failure-severity=error")
	t.Chdir(p.workspace)
	p.want(2, finding, "tool", "--chdir=live", "--format=compact")
}

func TestLintWithOwnConfiguration(t *testing.T) {
	p := newProject(t, "tflint", testtools.Optional(t, "TFLINT"))
	p.config = "tflint.hcl"
	p.write("tflint.hcl", "config {\n  disabled_by_default = true\n}\nrule \"terraform_comment_syntax\" { enabled = true }\n")
	p.write("live/main.tf", `variable "BadName" {}`)
	p.want(0, "", "lint")
	p.write("live/.tflint.hcl", `rule "terraform_naming_convention" { enabled = true }`)
	p.want(2, "terraform_naming_convention", "lint")
	t.Chdir(p.workspace)
	p.want(2, "terraform_naming_convention", "tool", "--chdir", "live")
	p.write("live/.tflint.hcl", "plugin \"aws\" {\nenabled = true\nsource = \"github.com/acme/tflint-ruleset-aws\"\nversion = \"1.0.0\"\n}\n")
	if _, _, err := p.run("lint"); !errors.Is(err, errNoRuleset) {
		t.Errorf("got %v", err)
	}
}

// By default tflint ignores remote modules, so one that is not in the mirror is no failure.
func TestLintWithoutRemoteModule(t *testing.T) {
	program, _ := testtools.TFLint(t)
	p := newProject(t, "tflint", program)
	p.config = "tflint.hcl"
	p.write("tflint.hcl", "config {\n  disabled_by_default = true\n}\nrule \"terraform_comment_syntax\" { enabled = true }\n")
	p.write("live/main.tf", `module "vpc" { source = "acme/vpc/aws" }`)
	p.want(0, "tf.module(", "lint")
}

func TestDocs(t *testing.T) {
	p := newProject(t, "terraform-docs", testtools.TerraformDocs(t))
	p.config = "terraform-docs.yml"
	p.write("terraform-docs.yml", "formatter: markdown table\n")
	p.write("live/main.tf", "variable \"name\" {\n  type = string\n}\n")
	const text = "# Live\n\n<!-- BEGIN_TF_DOCS -->\nold\n<!-- END_TF_DOCS -->\n\nMore.\n"
	others := []string{"README.md", ".hidden/README.md", "vendor/README.md"} // without a configuration, hidden, and Bazel's
	p.write(".hidden/main.tf", "")
	p.write("vendor/main.tf", "")
	p.write("vendor/VENDOR.bazel", "")
	for _, name := range append(others, "live/README.md") {
		p.write(name, text)
	}
	read := func(name string) string {
		data, err := os.ReadFile(p.workspace + "/" + name)
		if err != nil {
			t.Fatal(err)
		}
		return string(data)
	}
	p.want(1, "-old", "check-docs")
	p.want(1, "live/README.md is out of date. To update it: bazel run @tf_toolchains//:docs", "check-docs")
	if read("live/README.md") != text {
		t.Error("the check has changed the file")
	}
	p.want(0, "wrote live/README.md\n", "write-docs")
	p.want(0, "", "check-docs")
	if now := read("live/README.md"); !strings.Contains(now, "name") || !strings.HasSuffix(now, "\n\nMore.\n") {
		t.Errorf("the file is now\n%s", now)
	}
	for _, name := range others {
		if read(name) != text {
			t.Errorf("%s has changed", name)
		}
	}

	// terraform-docs would replace README.md with what is meant for another file.
	written := read("live/README.md")
	p.write("live/.terraform-docs.yml", "formatter: markdown\noutput: {file: USAGE.md, mode: replace}\n")
	for _, command := range []string{"check-docs", "write-docs"} {
		p.want(1, "USAGE.md", command)
		if read("live/README.md") != written {
			t.Errorf("after %s, the file is\n%s", command, read("live/README.md"))
		}
	}
	for _, output := range []string{"{file: USAGE.md}", "{file: ./README.md, mode: replace}", "{mode: replace}"} {
		p.write("live/.terraform-docs.yml", "formatter: markdown\noutput: "+output+"\n")
		p.want(0, "", "write-docs")
	}

	// The module's own configuration wins. One that does not say what to write is an error.
	p.write("live/.terraform-docs.yml", "sections: {}\n")
	p.want(1, "live/README.md: terraform-docs: exit status", "write-docs")
}

// A folder that belongs to somebody else does not keep the rest from being documented.
func TestDocsBesideUnreadable(t *testing.T) {
	if os.Geteuid() == 0 {
		t.Skip("root may read everything")
	}
	p := newProject(t, "terraform-docs", os.DevNull)
	p.write("live/main.tf", "")
	p.write("database/file", "")
	if err := os.Chmod(p.workspace+"/database", 0); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.Chmod(p.workspace+"/database", 0o700) })
	p.want(0, "database: permission denied", "write-docs")
}
