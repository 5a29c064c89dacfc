package affected

import (
	"errors"
	"slices"
	"testing"

	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/support/xslices"
)

func TestRootModules(t *testing.T) {
	t.Parallel()
	files := texts{
		"README.md": "", "common.tfvars": "", "services/web/Main.java": "", "policies/app.json": "", "users/a.yaml": "", "users/notes.txt": "",
		"src/job/main.py": "", "src/job/README.md": "", "live/.terraform-version": "1.15.5", "scripts/hook.sh": "",

		"modules/names/main.tf": gives("1"), "modules/app/README.md": "", "modules/app/app.tftest.hcl": "", "modules/app/files/motd": "",
		"modules/app/main.tf":  calls("../names") + gives(`templatefile("${path.module}/../../policies/app.json", {})`),
		"examples/app/main.tf": calls("../../modules/app"),

		"global/iam/main.tf": backend("iam") + gives(`fileset("${path.module}/../../users", "*.yaml")`), "global/iam/shared.auto.tfvars": "",
		"global/dns/main.tf": backend("dns"), "global/dns/shared.auto.tfvars": linkTo + "../iam/shared.auto.tfvars",
		"global/jobs/main.tf": backend("jobs") + "data \"archive_file\" \"job\" {\n  source_dir = \"${path.module}/../../src/job\"\n}\n" +
			"data \"external\" \"it\" { program = [\"sh\", \"../../scripts/hook.sh\"] }\n",
	}
	for _, name := range []string{"dev", "prod", "test"} {
		files["live/"+name+"/network/main.tf"] = backend(name + "-network")
		files["live/"+name+"/app/main.tf"] = backend(name+"-app") + readsKey(name+"-network") + calls("../../../modules/app")
	}
	const apps, dev = "live/dev/app live/test/app live/prod/app", "live/dev/network live/dev/app"
	const live = dev + " live/test/network live/test/app live/prod/network live/prod/app"
	const all = "global/dns global/iam global/jobs " + live
	r := newRepository(t, files)
	r.write(texts{".gitignore": ""})
	r.commit()
	r.expect(
		edit{"", ""},
		edit{"live/dev/network/main.tf", dev}, edit{"live/dev/app/main.tf", "live/dev/app"}, edit{"live/dev/app/new/file", "live/dev/app"},
		edit{"live/dev/app/.terraform.lock.hcl", "live/dev/app"},
		edit{"modules/names/main.tf", apps}, edit{"-modules/app/files/motd", apps}, edit{"policies/app.json", "global/jobs " + apps},
		edit{"-modules/names/main.tf", apps},
		edit{"examples/app/main.tf", ""}, edit{"README.md modules/app/README.md modules/app/app.tftest.hcl LICENSE", ""},
		edit{"global/iam/shared.auto.tfvars", "global/dns global/iam"},
		edit{"src/job/README.md", "global/jobs"}, edit{"scripts/hook.sh", "global/jobs"},
		edit{"users/b.yaml", "global/iam global/jobs"}, edit{"-users/a.yaml", "global/iam global/jobs"},
		edit{"users/notes.txt", "global/jobs"},
		edit{"live/.terraform-version", live}, edit{"live/dev/.terraform-version", dev},
		edit{"common.tfvars", all}, edit{"-common.tfvars", all}, edit{".bazelrc", all}, edit{"MODULE.bazel", ""},
	)
	r.ignore = []string{"services", "**/*.py", "*.tfvars"}
	r.expect(edit{"services/web/Main.java common.tfvars", ""}, edit{"src/job/main.py", "global/jobs"}, edit{"users/notes.txt", "global/jobs"})
	r.environ = process.Env{"TF_CLI_ARGS_plan=-var-file=../../../common.tfvars"}
	r.expect(edit{"common.tfvars", live})

	r.write(texts{"job-output.json": "", "live/dev/app/.terraform/modules/x/main.tf": "", "live/dev/app/.terraform.lock.hcl": ""})
	r.write(texts{"live/test/app/new.tf": ""})
	if listed, _, _ := r.list("HEAD"); names(listed) != "live/test/app" {
		t.Errorf("with untracked files: got %+v", listed)
	}
}

// Whatever cannot be computed selects.
func TestUncomputablePaths(t *testing.T) {
	t.Parallel()
	variable := "variable \"name\" {}\n"
	newRepository(t, texts{
		"README.md": "", "common.txt": "", "policies/dev.json": "", "policies/prod.json": "", "policies/readme.txt": "",
		"other/main.tf": backend("other"), "other/data.txt": "",
		"anywhere/main.tf": backend("anywhere") + variable + gives("file(var.name)"),
		"archive/main.tf":  backend("archive") + variable + "data \"archive_file\" \"it\" { source_dir = var.name }\n",
		"nested/main.tf":   backend("nested") + gives(`templatefile("a.tpl", {})`), "nested/a.tpl": `${file("../other/data.txt")}`,
		"policy/main.tf":     backend("policy") + "variable \"env\" { default = \"dev\" }\n" + gives(`file("../policies/${var.env}.json")`),
		"policy/prod.tfvars": `env = "prod"`,
		"remote/main.tf":     backend("remote") + variable + "module \"it\" {\n  source = var.name\n}\n",
	}).expect(
		edit{"README.md", ""},
		edit{"other/main.tf", "other remote"},
		edit{"other/data.txt", "anywhere archive nested other remote"},
		edit{"policies/prod.json", "anywhere archive nested policy remote"},
		edit{"common.txt", "anywhere archive nested remote"},
	)
}

func TestPathsInLoops(t *testing.T) {
	t.Parallel()
	newRepository(t, texts{
		"app/main.tf": backend("app") + gives(`[for name in ["app/motd.md", "other/a.txt"] : file("${path.module}/../${name}")]`),
		"app/motd.md": "", "other/main.tf": backend("other"),
	}).expect(edit{"app/motd.md", "app"}, edit{"other/a.txt", "app other"}, edit{"other/b.txt", "other"})
}

func TestPathsWithFewValues(t *testing.T) {
	t.Parallel()
	const variable = "variable \"a\" {}\n"
	newRepository(t, texts{
		"z/main.tf": backend("z"),
		"either/main.tf": backend("either") + variable + "locals { name = var.a ? \"../z/one.md\" : \"../z/two\" }\n" +
			gives("file(local.name)"),
		"loop/main.tf": backend("loop") + "resource \"a\" \"b\" {\n  for_each = { a = \"../z/code\" }\n  source_dir = each.value\n}\n",
	}).expect(edit{"z/one.md", "either"}, edit{"z/two", "either z"}, edit{"z/code/main.py", "loop z"}, edit{"z/other", "z"})
}

// A path that comes from a YAML file may mean the reader's documentation, but not that of others.
func TestDocumentationAsData(t *testing.T) {
	t.Parallel()
	const forEach = "  for_each = yamldecode(file(\"files.yaml\"))\n"
	newRepository(t, texts{
		"teams/main.tf":  backend("teams") + "resource \"terraform_data\" \"a\" {\n" + forEach + "  input = file(each.value)\n}\n",
		"caller/main.tf": backend("caller") + "module \"m\" {\n" + forEach + "  source = \"../module\"\n  path = each.value\n}\n",
		"module/main.tf": "variable \"path\" {}\n" + gives("file(var.path)"), "teams/inner/main.tf": backend("inner"),
		"unit/terragrunt.hcl": `inputs = { a = file(get_env("A")) }`, "unit/main.tf": "",
	}).expect(
		edit{"teams/files/CODEOWNERS", "teams"}, edit{"caller/a.md", "caller"}, edit{"module/a.md", "caller"}, edit{"unit/a.md", "unit"},
		edit{"README.md teams/inner/README.md", ""},
	)
}

func TestRootModuleWithoutBackend(t *testing.T) {
	t.Parallel()
	const resource = "resource \"terraform_data\" \"a\" {}\n"
	r := newRepository(t, texts{"app/main.tf": backend("app") + calls("../called"), "unchanged/main.tf": resource})
	r.write(texts{
		"queue/main.tf": resource, "called/main.tf": resource, "examples/a/main.tf": resource,
		"library/main.tf": resource + "variable \"a\" {}",
	})
	s, err := r.find("HEAD")
	r.must(err)
	_, warnings := s.List(func(string) int { return 0 })
	_, outside := s.List(func(dir string) int { return map[string]int{"queue": -1}[dir] })
	if !slices.Equal(s.stateless, []string{"queue"}) || len(warnings) != 1 || len(outside) != 0 {
		t.Errorf("got %q with the warnings %q, and %q without that directory", s.stateless, warnings, outside)
	}
}

func TestMovedDirectories(t *testing.T) {
	t.Parallel()
	state := func(key string) string {
		return "remote_state {\n  backend = \"s3\"\n  config = { bucket = \"a\", key = " + key + " }\n}\n"
	}
	partial := func(key string) string { return "terraform {\n  backend \"s3\" {\n    key = \"" + key + "\"\n  }\n}\n" }
	r := newRepository(t, texts{
		"module/main.tf": "", "root.hcl": state("path_relative_to_include()"), "dev/main.tf": partial("app"), "prod/main.tf": partial("app"),
		"old/fixed/main.tf": backend("fixed"), "old/partial/main.tf": partial("net"), "old/edited/main.tf": backend("before"),
		"old/local/main.tf": "terraform {\n  backend \"local\" {}\n}\n", "old/unit/terragrunt.hcl": unit("../../module", state(`"unit"`)),
		"old/by-path/terragrunt.hcl": unit("../../module", includesRoot),
	})
	r.git("mv", "old", "new")
	r.write(texts{"new/edited/main.tf": backend("after"), "dev": gone})
	if _, _, deleted := r.list("HEAD"); !slices.Equal(deleted, []string{"dev", "old/by-path", "old/edited", "old/local"}) {
		t.Errorf("got the deleted directories %q", deleted)
	}
}

// A script may pass such a file to any directory, whoever else mentions or stands beside it.
func TestSharedVariableFiles(t *testing.T) {
	t.Parallel()
	newRepository(t, texts{
		"common.tfvars": "", "shared/common.tfvars": "", "shared/variables.tf": "", "b/main.tf": backend("b"),
		"shared/backend.tf": backend("a") + "data \"aws_region\" \"it\" {}\n", "a/backend.tf": linkTo + "../shared/backend.tf",
		"a/main.tf": "variable \"v\" { description = \"See ../common.tfvars\" }\n" + gives(`file("${path.module}/${var.v}")`),
	}).expect(edit{"common.tfvars", "a b"}, edit{"shared/common.tfvars", "a b"}, edit{"a/CODEOWNERS", "a"})
}

func TestLinks(t *testing.T) {
	t.Parallel()
	r := newRepository(t, texts{
		"shared/backend.tf": "terraform {\n  backend \"s3\" {}\n}\n", "modules/v1/main.tf": "", "modules/v2/main.tf": "",
		"assets/logo": "", "assets/README.md": "", "modules/current": linkTo + "v1",
		"a/backend.tf": linkTo + "../shared/backend.tf", "a/main.tf": calls("../modules/current"),
		"b/backend.tf": linkTo + "../shared/backend.tf", "b/main.tf": calls("../modules/v2"), "b/assets": linkTo + "../assets",
		"dev/main.tf": backend("dev") + "resource \"terraform_data\" \"it\" {}\n", "prod/main.tf": linkTo + "../dev/main.tf",
	})
	r.expect(
		edit{"shared/backend.tf", "a b"}, edit{"modules/v1/main.tf", "a"}, edit{"assets/logo", "b"}, edit{"assets/README.md", ""},
		edit{"dev/main.tf", "dev prod"},
	)
	r.write(texts{"modules/current": linkTo + "v2"})
	if listed, _, _ := r.list("HEAD"); names(listed) != "a" {
		t.Errorf("after the link has changed: got %+v", listed)
	}
}

func TestPathsOfLinkedModule(t *testing.T) {
	t.Parallel()
	newRepository(t, texts{
		"modules/app/main.tf": gives(`file("${path.module}/../../policies/a.json")`), "policies/a.json": "", "other/main.tf": backend("other"),
		"envs/dev/main.tf":  backend("dev") + calls("../../modules/app"),
		"envs/prod/main.tf": backend("prod") + calls("./modules/app"), "envs/prod/modules": linkTo + "../../modules",
		"envs/test/main.tf": backend("test") + calls("./app"), "envs/test/app": linkTo + "../../modules/app",
	}).expect(edit{"policies/a.json", "envs/dev envs/test envs/prod"})
}

// A script may pass any other file of the upper directory to those below it.
func TestDirectoryAboveOthers(t *testing.T) {
	t.Parallel()
	newRepository(t, texts{
		"live/main.tf": backend("top"), "live/terraform.tfvars": "", "live/common.tfvars": "", "live/app/main.tf": backend("app"),
	}).expect(
		edit{"live/main.tf live/terraform.tfvars", "live"}, edit{"live/app/main.tf", "live/app"}, edit{"live/common.tfvars", "live live/app"},
	)
}

func TestBackends(t *testing.T) {
	t.Parallel()
	const remoteState = "remote_state {\n  backend = \"gcs\"\n  config = { bucket = get_env(\"BUCKET\") }\n}"
	const generated = "generate \"b\" {\n  path = \"b.tf\"\n  if_exists = \"skip\"\n" +
		"  contents = \"terraform {\\n backend \\\"s3\\\" {\\n bucket = \\\"${get_aws_account_id()}\\\"\\n }\\n}\"\n}"
	listed, _, _ := newRepository(t, texts{
		"BUILD.bazel": "# tf:root declared\n", "module/main.tf": "", "source/main.tf": "terraform {\n  backend \"http\" {}\n}\n",
		"declared/main.tf": "", "local/main.tf": "terraform {\n  backend \"local\" {}\n}\n", "cloud/main.tf": "terraform {\n  cloud {}\n}\n",
		"json/backend.tf.json": `{"terraform": {"backend": {"azurerm": {}}}}`, "broken/main.tf": backend("broken") + "resource {",
		"units/local/terragrunt.hcl": unit("../../module"), "units/of-source/terragrunt.hcl": unit("../../source"),
		"units/own/terragrunt.hcl": "", "units/own/main.tf": backend("own"), "units/state/terragrunt.hcl": unit("../../module", remoteState),
		"units/remote/terragrunt.hcl":    unit("tfr:///acme/net/aws?version=1.0.0"),
		"units/generated/terragrunt.hcl": unit("tfr:///acme/net/aws?version=1.0.0", generated),
	}).list("")
	want := []string{
		"broken terraform s3", "cloud terraform cloud", "declared terraform local", "json terraform azurerm", "local terraform local",
		"units/generated terragrunt s3", "units/local terragrunt local", "units/of-source terragrunt http", "units/own terragrunt s3",
		"units/remote terragrunt unknown", "units/state terragrunt gcs",
	}
	got := xslices.Map(listed, func(d Directory) string { return d.Directory + " " + d.Program + " " + d.Backend })
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestBrokenAndDeletedDirectories(t *testing.T) {
	t.Parallel()
	r := newRepository(t, texts{
		"README.md": "", "broken/main.tf": backend("broken") + "resource {", "module/main.tf": "",
		"unused/main.tf": "resource \"a\" \"b\" {\n  cloud {}\n}\n",
		"old/main.tf":    backend("old"), "old/data.txt": "", "app/main.tf": backend("app"), "unit/terragrunt.hcl": unit("../module"),
	})
	r.expect(edit{"README.md", ""}, edit{"unused/main.tf", "broken"})
	r.write(texts{"old": gone, "unit": gone, "unused": gone, "app/main.tf": "terraform {\n  backend s3\" {\n"})
	listed, warnings, deleted := r.list("HEAD")
	if names(listed) != "app broken" || len(warnings) != 2 || !slices.Equal(deleted, []string{"old", "unit"}) {
		t.Errorf("got %+v, the warnings %q and the deleted %q", listed, warnings, deleted)
	}
}

func TestBase(t *testing.T) {
	t.Parallel()
	r := newRepository(t, texts{"a/main.tf": backend("a"), "b/main.tf": backend("b")})
	r.write(texts{"a/main.tf": backend("a") + "\n"})
	r.commit()
	r.git("update-ref", "refs/remotes/origin/applied", "HEAD")
	r.git("reset", "--hard", "HEAD~")
	r.git("tag", "origin/absent")
	if listed, _, _ := r.list("origin/applied"); names(listed) != "a" {
		t.Errorf("after a rollback to an ancestor of the base: got %+v", listed)
	}
	if _, err := r.find("origin/absent"); err == nil {
		t.Error("a tag was taken for the remote branch")
	}
	r.git("sparse-checkout", "set", "a")
	if _, err := r.find("HEAD"); !errors.Is(err, ErrSparse) {
		t.Errorf("in a sparse checkout: got %v", err)
	}
}
