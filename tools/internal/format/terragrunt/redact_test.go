package terragrunt

import (
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

// redactionCases cover the kinds of causes. "private" stands for the words of a template, and kept is a word that has to stay.
var redactionCases = []struct{ source, block, kept string }{
	{source: `run_cmd("private")`, kept: "run_cmd"},
	{source: `run_cmd("private: file does not exist")`, kept: "run_cmd"},
	{source: `get_env("private")`, kept: "get_env"},
	{source: `dependency.private.outputs.a`, kept: "dependency"},
	{source: `each.private`, kept: "each"},
	{source: `private()`, kept: "function"},
	{source: `private.a`, kept: "variable"},
	{source: `local.private`},
	{source: `{ a = 1 }.private`},
	{source: `[for private in 1 : private]`},
	{source: `values.private`, kept: "values"},
	{source: `file("private")`},
	{source: `file("../private\nlines")`},
	{source: `file("/private")`, kept: "outside"},
	{source: `file("../shared.txt")`, kept: "shared.txt"},
	{source: `find_in_parent_folders("root.hcl")`, kept: "root.hcl"},
	{source: `read_terragrunt_config("private.hcl").dependency`, kept: "dependency"},
	{source: `read_terragrunt_config("private_dependencies.hcl").dependencies`},
	{source: `read_terragrunt_config("private_inputs.hcl").inputs`, kept: "inputs"},
	{source: `read_terragrunt_config("private_broken.hcl")`},
	{source: `read_tfvars_file("private.tfvars")`},
	{block: `unit "private" { path = "a" }`, kept: "source"},
	{block: `unit "private" { source = "../a" }`, kept: "path"},
	{block: `stack "private depends on private" { path = run_cmd("private") }`, kept: "run_cmd"},
	{block: "unit \"private\" {\npath = \"a\"\nsource = \"./private\"\n}", kept: "unit"},
	{block: "unit \"private\" {\npath = \"a\"\nsource = \"git::https://acme.test/private.git\"\n}", kept: "remote"},
	{block: "unit \"private\" {\nexpansion { count = -1 }\n}", kept: "count"},
	{block: "unit \"private\" {\nexpansion { count = 99999 }\n}", kept: "instances"},
	{block: "unit \"private\" {\nexpansion { for_each = 1 }\n}", kept: "for_each"},
	{block: "unit \"private\" {\nexpansion {}\n}", kept: "expansion"},
	{block: `include { path = "private/a.hcl" }`, kept: "include"},
}

// reasonIn evaluates the source of a unit, or else the block of a stack file, in the directory "template".
func reasonIn(t *testing.T, source, block string) Reason {
	top := fsutil.RealPath(t.TempDir())
	dir, e := filepath.Join(top, "template"), NewEvaluator(top, nil)
	write(t, dir, "private.hcl", "dependency \"a\" {}\n")
	write(t, dir, "private_inputs.hcl", "include { path = \"empty.hcl\" }\n")
	write(t, dir, "private_dependencies.hcl", "dependencies {}\n")
	write(t, dir, "private.tfvars", "a = private\n")
	write(t, dir, "private_broken.hcl", "private {")
	write(t, dir, "empty.hcl", "")
	if block != "" {
		write(t, dir, "terragrunt.stack.hcl", block+"\n")
		unread := e.Stack(dir).Unread
		if len(unread) != 1 {
			t.Fatalf("%s: got %v, want one reason", block, unread)
		}
		return unread[0].Unknown
	}
	write(t, dir, "terragrunt.hcl", "terraform { source = "+source+" }\nlocals { private = local.private }\n")
	u, err := e.PortableUnit(dir)
	must(t, err)
	return u.Source.Unknown
}

func isBesideTemplate(name string) bool { return !strings.HasPrefix(name, "template/") }

func TestRedactedQuotesNoTemplate(t *testing.T) {
	for _, c := range redactionCases {
		whole := reasonIn(t, c.source, c.block)
		got := whole.Redacted(isBesideTemplate)
		if got.Text == "" || got.Kind != whole.Kind || strings.Contains(got.Text, "private") || !strings.Contains(got.Text, c.kept) {
			t.Errorf("%s%s: got %v from %v, want the same kind with %q, and nothing private", c.source, c.block, got, whole, c.kept)
		}
	}
	if got := (Reason{}).Redacted(isBesideTemplate); got.IsSet() {
		t.Errorf("got %v for a known value", got)
	}
}
