package affected

import (
	"fmt"
	"strings"
	"testing"
)

const includesRoot = "include \"root\" {\n  path = find_in_parent_folders(\"root.hcl\")\n}"

func dependsOn(path string) string {
	return fmt.Sprintf("dependency \"it\" {\n  config_path = %q\n}", path)
}

func TestUnits(t *testing.T) {
	t.Parallel()
	const both = "units/data/db units/apps/api"
	newRepository(t, texts{
		"modules/plain/main.tf": "", "policies/db.json": "", "other/main.tf": backend("other"),
		"modules/db/main.tf": "terraform {\n  backend \"s3\" {}\n}\n" + gives(`[file("${path.module}/../../policies/db.json"), file("motd.md")]`),
		"units/root.hcl": "locals {\n  region = read_terragrunt_config(find_in_parent_folders(\"region.hcl\"))\n}\n" +
			"inputs = local.region.locals\n",
		"units/region.hcl": "locals {}\n", "units/db.tfvars": "", "units/data/db/motd.md": "", "units/data/db/extra/main.tf": "",
		"units/data/db/terragrunt.hcl": includesRoot + "\nterraform {\n  source = \"../../..//modules/db\"\n  extra_arguments \"values\" {\n" +
			"    required_var_files = [\"${get_terragrunt_dir()}/../../db.tfvars\"]\n    optional_var_files = [\"../../more.tfvars\"]\n  }\n}\n",
		"units/apps/api/terragrunt.hcl":  unit("../../../modules/plain", includesRoot, dependsOn("../../data/db")),
		"units/apps/late/terragrunt.hcl": unit("../../../modules/plain", `dependencies { paths = ["../api"] }`),
	}).expect(
		edit{"units/data/db/terragrunt.hcl", both}, edit{"units/apps/api/terragrunt.hcl", "units/apps/api"},
		edit{"units/root.hcl", both}, edit{"units/region.hcl", both}, edit{"units/apps/region.hcl", "units/apps/api"},
		edit{"units/db.tfvars", both}, edit{"units/more.tfvars", both}, edit{"policies/db.json", both}, edit{"modules/db/main.tf", both},
		edit{"units/data/db/motd.md", both}, edit{"units/data/db/extra/main.tf", both},
		edit{"modules/plain/main.tf", "units/apps/api units/apps/late"}, edit{"-units/data/db", "units/apps/api"},
	)
}

// Each unit reaches files of another directory, which owns them. So a miss cannot pass as a file that nothing claims.
func TestFilesOfUnits(t *testing.T) {
	t.Parallel()
	files := texts{"module/main.tf": "", "reader/main.tf": "variable \"f\" {}\n" + gives(`file("${var.f}/../named")`)}
	files["z/main.tf"] = backend("z")
	var edits []edit
	for name, line := range map[string]string{
		"secret":    `inputs = { a = sops_decrypt_file("../z/secret") }`,
		"unused":    `locals { a = mark_as_read("../z/unused") }`,
		"marked":    `locals { a = mark_glob_as_read("../z/mark*") }`,
		"listed":    `inputs = { a = fileset("../z", "list*") }`,
		"hashed":    `inputs = { a = filesha256("${get_repo_root()}/z/hashed") }`,
		"probed":    `inputs = { a = fileexists("../z/probed") }`,
		"passed":    `inputs = { a = "${get_repo_root()}/z/passed" }`,
		"merged":    "locals { a = \"${get_repo_root()}/z/merged\" }\ninputs = merge(jsondecode(get_env(\"A\")), { a = local.a })",
		"upward":    `inputs = { a = "../z/upward" }`,
		"run":       `locals { a = run_cmd("sh", "../z/run") }`,
		"state":     "remote_state {\n  backend = \"s3\"\n  config = { key = file(\"../z/state\") }\n}",
		"generated": "generate \"a\" {\n  path = \"a.tf\"\n  contents = \"locals { a = file(\\\"${get_repo_root()}/z/generated\\\") }\"\n}",
	} {
		files[name+"/terragrunt.hcl"] = unit("../module", line)
		edits = append(edits, edit{"z/" + name, name + " z"})
	}
	files["named/terragrunt.hcl"] = unit("../reader", `inputs = { f = "${get_repo_root()}/z/below" }`)
	newRepository(t, files).expect(append(edits, edit{"z/named", "named z"}, edit{"z/other", "z"})...)
}

func TestUncomputableUnits(t *testing.T) {
	t.Parallel()
	newRepository(t, texts{
		"README.md": "", "module/main.tf": "", "z/terragrunt.hcl": unit("../module"),
		"file/terragrunt.hcl":       unit("../module", `inputs = { a = file(get_env("A")) }`),
		"loop/terragrunt.hcl":       unit("../module", `inputs = { a = [for name in jsondecode(get_env("A")) : file(name)] }`),
		"config/terragrunt.hcl":     unit("../module", `locals { a = read_terragrunt_config(get_env("A")) }`),
		"source/terragrunt.hcl":     "terraform {\n  source = get_env(\"A\")\n}\n",
		"dependency/terragrunt.hcl": unit("../module", "dependency \"it\" {\n  config_path = get_env(\"A\")\n}"),
	}).expect(
		edit{"README.md", ""}, edit{"z/terragrunt.hcl", "config source z dependency"}, edit{"z/data", "config file loop source z dependency"},
	)
}

func TestUnitsThatAreKnownInPart(t *testing.T) {
	t.Parallel()
	source := func(expression string) string { return "terraform {\n  source = " + expression + "\n}\n" }
	newRepository(t, texts{
		"modules/stable/main.tf": calls("../inner"), "modules/next/main.tf": "terraform {\n  backend \"s3\" {}\n}\n",
		"modules/inner/main.tf": "",
		"flavors/a/main.tf":     "", "plain/main.tf": "", "z/main.tf": backend("z"), "z/dev.hcl": "locals {}",
		"dev/vpc/terragrunt.hcl": unit("../../plain"),
		"dev/db/terragrunt.hcl":  unit("../../plain"),
		"either/terragrunt.hcl":  source(`get_env("A") == "prod" ? "../modules/stable" : "../modules//next"`),
		"remote/terragrunt.hcl":  source(`"${get_env("A") == "" ? "git::https://acme.dev/a?ref=${get_env("B")}" : "../modules/next"}"`),
		"flavor/terragrunt.hcl":  source(`"../flavors/${get_env("A")}"`),
		"file/terragrunt.hcl":    unit("../plain", `inputs = { a = file("../z/${get_env("A")}.json") }`),
		"found/terragrunt.hcl":   unit("../plain", `inputs = { a = file(find_in_parent_folders("z/${get_env("A")}.yaml")) }`),
		"config/terragrunt.hcl":  unit("../plain", `locals { a = read_terragrunt_config("../z/${get_env("A")}.hcl") }`),
		"values/terragrunt.hcl": source("\"../plain\"\n  extra_arguments \"a\" {\n" +
			"    optional_var_files = [\"../z/${get_env(\"A\")}.tfvars\"]\n  }"),
		"reader/terragrunt.hcl": unit("../plain", dependsOn(`../${local.a}/vpc`), `locals { a = get_env("A") }`),
	}).expect(
		edit{"modules/inner/main.tf", "either"}, edit{"modules/next/main.tf", "either remote"}, edit{"flavors/a/main.tf", "flavor"},
		edit{"z/a.json", "file z"}, edit{"z/a.yaml", "found z"}, edit{"z/dev.hcl", "config z"}, edit{"z/a.tfvars", "values z"},
		edit{"dev/vpc/terragrunt.hcl", "dev/vpc reader"}, edit{"dev/db/terragrunt.hcl", "dev/db"},
	)
}

func TestUnitsThatNeverRun(t *testing.T) {
	t.Parallel()
	exclude := func(condition string) string { return "exclude {\n  if = " + condition + "\n  actions = [\"all\"]\n}" }
	r := newRepository(t, texts{
		"module/main.tf": "", "env/terragrunt.hcl": unit("../../module"), "env/.terraform.lock.hcl": "",
		"env/app/terragrunt.hcl":  "include {\n  path = find_in_parent_folders()\n}\ninputs = { notes = \"NOTES.md\" }\n",
		"settings/terragrunt.hcl": "locals {}", "catalog/terragrunt.hcl": unit("../module", "inputs = { a = values.a }"),
		"module/.boilerplate/terragrunt.hcl": "{{ .source }}", "skipped/terragrunt.hcl": unit("../module", "skip = true"),
		"excluded/terragrunt.hcl": unit("../module", exclude("true")), "flagged/terragrunt.hcl": unit("../module", exclude("feature.a.value")),
	})
	r.git("add", "-f", "env")
	r.commit()
	r.expect(edit{"module/main.tf", "env/app flagged"}, edit{"env/app/NOTES.md", "env/app"})
}

func TestStatesOfUnits(t *testing.T) {
	t.Parallel()
	const root = "remote_state {\n  backend = \"s3\"\n  config = { bucket = \"states\", key = path_relative_to_include() }\n}\n"
	newRepository(t, texts{
		"module/main.tf": "", "reader/main.tf": "variable \"key\" {}\n" + readsState(`{ bucket = "states", key = var.key }`),
		"root.hcl": root, "z/terragrunt.hcl": unit("../module", includesRoot), "y/main.tf": backend("y") + readsKey("z"),
		"x/terragrunt.hcl": unit("../reader", includesRoot, `inputs = { key = "y" }`),
		"shared.hcl":       dependsOn("x"),
		"w/terragrunt.hcl": unit("../module", includesRoot, `locals { a = read_terragrunt_config("../shared.hcl") }`),
	}).expect(edit{"z/terragrunt.hcl", "z y x w"}, edit{"x/terragrunt.hcl", "x w"})
}

func TestStacks(t *testing.T) {
	t.Parallel()
	block := func(kind, name, source string, lines ...string) string {
		return fmt.Sprintf("%s %q {\n  source = %q\n  path = %[2]q\n%[4]s\n}\n", kind, name, source, strings.Join(lines, "\n"))
	}
	const a, b, c = "eu/.terragrunt-stack/a", "eu/.terragrunt-stack/b", "eu/.terragrunt-stack/inner/.terragrunt-stack/c"
	r := newRepository(t, texts{
		"module/main.tf": "", "sizes.json": "1", "other/main.tf": backend("other"),
		"catalog/a/terragrunt.hcl": unit("${get_repo_root()}/module"), "catalog/b/terragrunt.hcl": "", "catalog/b/main.tf": "",
		"catalog/inner/terragrunt.stack.hcl": block("unit", "c", "${get_repo_root()}/catalog/a"),
		"eu/terragrunt.stack.hcl": block("unit", "a", "../catalog/a", "autoinclude {\ndependency \"b\" {\nconfig_path = unit.b.path\n}\n}") +
			block("unit", "b", "../catalog/b", `values = { size = file("../sizes.json") }`) + block("stack", "inner", "../catalog/inner"),
	})
	const all = b + " " + a + " " + c
	r.expect(
		edit{"eu/terragrunt.stack.hcl", all}, edit{"sizes.json", all}, edit{"catalog/inner/terragrunt.stack.hcl", all},
		edit{"catalog/a/terragrunt.hcl", a + " " + c}, edit{"module/main.tf", a + " " + c}, edit{"catalog/b/main.tf", b + " " + a},
	)
	if listed, _, _ := r.list(""); listed[2].Stack != "eu" || listed[3].Stack != "" {
		t.Errorf("got %+v", listed)
	}
	r.write(texts{"eu/terragrunt.stack.hcl": "unit {"})
	if listed, warnings, _ := r.list("HEAD"); !strings.Contains(" "+names(listed)+" ", " eu ") || len(warnings) != 1 {
		t.Errorf("with a broken stack file: got %+v and %q", listed, warnings)
	}
}
