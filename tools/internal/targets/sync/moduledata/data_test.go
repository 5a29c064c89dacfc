package moduledata_test

import (
	"path/filepath"
	"testing"

	"rules_tf_mirror/tools/internal/lock/buildtree"
	. "rules_tf_mirror/tools/internal/targets/sync/workspacetest"
)

func TestModuleCalledWithTwoFiles(t *testing.T) {
	call := func(name, source, file string) string {
		return "module \"" + name + "\" {\n  source = \"" + source + "\"\n  name = " + file + "\n}\n"
	}
	c := NewCheckout(t, Files{
		"inner/main.tf": "variable \"name\" {}\noutput \"o\" { value = file(var.name) }\n", "a.json": "", "b.json": "", "c.json": "",
		"outer/main.tf": "variable \"name\" {}\n" + call("inner", "../inner", "var.name"),
		"live/main.tf":  call("a", "../outer", `"../a.json"`) + call("b", "../outer", `"../b.json"`),
	})
	c.Sync()
	c.Expect(buildtree.ModuleKind, "live", "data", "live //:tf_data.a.json //:tf_data.b.json")
}

func TestDocumentationIsDataOnlyIfRead(t *testing.T) {
	c := NewCheckout(t, Files{
		"plain/main.tf": "", "plain/docs/old.md": "", "plain/docs/new.md": "", "plain/docs/new.png": "", "plain/script.sh": "",
		"plain/BUILD.bazel": LoadRules + `tf_module(name = "plain", data = ["docs/old.md"])`,
		"named/main.tf":     `output "o" { value = file("a.md") }`, "named/a.md": "", "named/b.md": "",
		"computed/main.tf": `output "o" { value = file("${path.module}/${var.x}.md") }`, "computed/a.md": "",
		"unknown/main.tf": `output "o" { value = file(var.x) }`, "unknown/a.md": "",
		"other/main.tf": `locals { a = [file("${path.module}/${var.x}.json"), file("${var.x}.yml"), filemd5(data.archive_file.a.output_path)] }`,
		"other/a.md":    "", "other/a.json": "",
	})
	c.Sync()
	c.Expect(buildtree.ModuleKind, "other", "data", "other a.json")
	for pkg, want := range map[string]string{"plain": " docs/old.md script.sh", "named": " a.md", "computed": " a.md", "unknown": " a.md"} {
		c.Expect(buildtree.ModuleKind, pkg, "data", pkg+want)
	}
}

func TestComputedStatePathIsNoData(t *testing.T) {
	reads := func(file string) string {
		return "data \"terraform_remote_state\" \"db\" {\n  backend = \"local\"\n  config = { path = \"" + file + "\" }\n}\n"
	}
	c := NewCheckout(t, Files{
		"db/main.tf": "", "app/main.tf": reads("../db/${var.env}.tfstate"), "app/a.sh": "", "any/main.tf": reads("../db/${var.file}"),
	})
	c.Sync()
	c.Expect(buildtree.ModuleKind, "app", "data", "app a.sh")
	c.Expect(buildtree.ModuleKind, "any", "data", "any //db:tf_data")
}

func TestFileOutsideTheWorkspace(t *testing.T) {
	c := NewCheckout(t, Files{"ws/m/main.tf": `output "o" { value = file("../../policy.json") }`, "policy.json": "", "ws/MODULE.bazel": ""})
	c.Dir = filepath.Join(c.Dir, "ws")
	c.Mentions(c.Sync(), "m/main.tf:1", "../policy.json", "outside the workspace")
}

func TestBackendFilesLeaveData(t *testing.T) {
	c := NewCheckout(t, Files{"db/main.tf": Partial, "db/state/dev.hcl": `key = "dev"`, "db/policy.json": ""})
	c.Sync()
	c.Expect(buildtree.ModuleKind, "db", "data", "db policy.json state/dev.hcl")
	c.Write(Files{"BUILD.bazel": Directive + "backend_files=state/{env}.hcl\n"})
	c.Sync()
	c.Expect(buildtree.ModuleKind, "db", "data", "db policy.json")
}

func TestGroupOfAbsentModuleStays(t *testing.T) {
	c := NewCheckout(t, Files{"net/main.tf": `locals { a = file("${path.module}/../all.json") }`, "all.json": "{}", "app/main.tf": ""})
	c.Sync()
	c.Commit()
	c.Git("sparse-checkout", "set", "--cone", "app")
	c.Sync()
	c.Expect(buildtree.GroupKind, ".", "srcs", "tf_data.all.json all.json")
}

func TestGroupOfModuleWithInvalidFileStays(t *testing.T) {
	c := NewCheckout(t, Files{"net/main.tf": `locals { a = file("${path.module}/../all.json") }`, "all.json": "{}"})
	c.Sync()
	c.Write(Files{"net/BUILD.bazel": c.Read("net/BUILD.bazel") + "oops("})
	c.Sync()
	c.Expect(buildtree.GroupKind, ".", "srcs", "tf_data.all.json all.json")
}
