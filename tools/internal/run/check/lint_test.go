package check

import (
	"os"
	"strings"
	"testing"

	"rules_tf_mirror/tests/testtools"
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

func TestDocs(t *testing.T) {
	p := newProject(t, "terraform-docs", testtools.TerraformDocs(t))
	p.config = "terraform-docs.yml"
	p.write("terraform-docs.yml", "formatter: markdown table\n")
	p.write("live/main.tf", "variable \"name\" {\n  type = string\n}\n")
	const text = "# Live\n\n<!-- BEGIN_TF_DOCS -->\nold\n<!-- END_TF_DOCS -->\n\nMore.\n"
	others := []string{"README.md", ".hidden/README.md"} // one without a configuration, and one that nobody shows
	p.write(".hidden/main.tf", "")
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
