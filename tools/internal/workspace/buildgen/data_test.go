package buildgen

import (
	"path/filepath"
	"testing"
)

func TestModuleCalledWithTwoFiles(t *testing.T) {
	call := func(name, source, file string) string {
		return "module \"" + name + "\" {\n  source = \"" + source + "\"\n  name = " + file + "\n}\n"
	}
	c := newCheckout(t, files{
		"inner/main.tf": "variable \"name\" {}\noutput \"o\" { value = file(var.name) }\n", "a.json": "", "b.json": "", "c.json": "",
		"outer/main.tf": "variable \"name\" {}\n" + call("inner", "../inner", "var.name"),
		"live/main.tf":  call("a", "../outer", `"../a.json"`) + call("b", "../outer", `"../b.json"`),
	})
	c.sync()
	c.expect(moduleKind, "live", "data", "live //:tf_data.a.json //:tf_data.b.json")
}

func TestDocumentationIsDataOnlyIfRead(t *testing.T) {
	c := newCheckout(t, files{
		"plain/main.tf": "", "plain/docs/old.md": "", "plain/docs/new.md": "", "plain/docs/new.png": "", "plain/script.sh": "",
		"plain/BUILD.bazel": loadRules + `tf_module(name = "plain", data = ["docs/old.md"])`,
		"named/main.tf":     `output "o" { value = file("a.md") }`, "named/a.md": "", "named/b.md": "",
		"computed/main.tf": `output "o" { value = file("${path.module}/${var.x}.md") }`, "computed/a.md": "",
		"unknown/main.tf": `output "o" { value = file(var.x) }`, "unknown/a.md": "",
		"other/main.tf": `locals { a = [file("${path.module}/${var.x}.json"), file("${var.x}.yml"), filemd5(data.archive_file.a.output_path)] }`,
		"other/a.md":    "", "other/a.json": "",
	})
	c.sync()
	c.expect(moduleKind, "other", "data", "other a.json")
	for pkg, want := range map[string]string{"plain": " docs/old.md script.sh", "named": " a.md", "computed": " a.md", "unknown": " a.md"} {
		c.expect(moduleKind, pkg, "data", pkg+want)
	}
}

func TestComputedStatePathIsNoData(t *testing.T) {
	reads := func(file string) string {
		return "data \"terraform_remote_state\" \"db\" {\n  backend = \"local\"\n  config = { path = \"" + file + "\" }\n}\n"
	}
	c := newCheckout(t, files{
		"db/main.tf": "", "app/main.tf": reads("../db/${var.env}.tfstate"), "app/a.sh": "", "any/main.tf": reads("../db/${var.file}"),
	})
	c.sync()
	c.expect(moduleKind, "app", "data", "app a.sh")
	c.expect(moduleKind, "any", "data", "any //db:tf_data")
}

func TestFileOutsideTheWorkspace(t *testing.T) {
	c := newCheckout(t, files{"ws/m/main.tf": `output "o" { value = file("../../policy.json") }`, "policy.json": "", "ws/MODULE.bazel": ""})
	c.dir = filepath.Join(c.dir, "ws")
	c.mentions(c.sync(), "m/main.tf:1", "../policy.json", "outside the workspace")
}

func TestOtherRulesWithModuleAttribute(t *testing.T) {
	for text, hasRoot := range map[string]bool{
		`load("//:docs.bzl", "docs")` + "\n" + `docs(name = "x", module = ":db")`:            true,
		`load("@python//:defs.bzl", "wheel")` + "\n" + `wheel(name = "x", module = "a.b")`:   true,
		`load("@acme//:defs.bzl", "tf_docs")` + "\n" + `tf_docs(name = "x", module = ":db")`: true,
		`load("//:outer.bzl", "acme")` + "\n" + `acme.root(name = "x", module = ":db")`:      false,
		`load("@acme//:defs.bzl", "root")` + "\n" + `root(name = "x", module = ":db")`:       false,
		`[tf_root_module(name = name, module = ":db", workspace = name) for name in ["x"]]`:  false,
	} {
		c := newCheckout(t, files{
			"db/main.tf": stateAt("db"), "db/BUILD.bazel": loadRules + text, "docs.bzl": "docs = rule()",
			"outer.bzl": `load(":inner.bzl", "root")`, "inner.bzl": loadRules,
		})
		c.sync()
		c.mentions(c.read("db/BUILD.bazel"), map[bool]string{true: "", false: "!"}[hasRoot]+`name = "tf"`)
	}
}
