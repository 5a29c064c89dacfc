package affected

import (
	"regexp"
	"slices"
	"testing"

	"rules_tf_mirror/tools/internal/support/process"
)

func TestFilesThatNothingReads(t *testing.T) {
	t.Parallel()
	const all = "app unit"
	r := newRepository(t, texts{
		"app/main.tf": backend("app") + gives(`[file("../REGION"), file("../motd")]`), "REGION": "", "motd": "",
		"unit/main.tf": "", "unit/terragrunt.hcl": `inputs = { image = get_env("IMAGE") }`,
		"ci/deploy.sh": "export TF_VAR_release=$(cat ../RELEASE ../REGION)\n", "ci/image.yml": "env:\n  IMAGE: $(cat image.txt)\n",
		"docs/usage.md": "terraform plan -var-file=notes.txt\n",
	})
	r.expect(
		edit{"services/web/main.py renovate.json logo.png notes.txt docs/usage.md", ""},
		edit{"ci/deploy.sh", all}, edit{"-ci/deploy.sh", all}, edit{"RELEASE", all}, edit{"backends/prod.hcl", all},
		edit{"ci/image.yml", "unit"}, edit{"image.txt", "unit"}, edit{"REGION", all}, edit{"motd", "app"},
	)
	r.write(texts{"renovate.json": "", "app/a.txt": "", "untracked": ""})
	r.git("add", "renovate.json", "app")
	s, err := r.find("HEAD")
	if r.must(err); !slices.Equal(s.Unread, []string{"renovate.json"}) {
		t.Errorf("got the unread files %q", s.Unread)
	}
}

// The default of a variable hides no file and no state, if a script sets that variable.
func TestVariablesOfScripts(t *testing.T) {
	t.Parallel()
	files := texts{
		"ci/plan.sh": "TF_VAR_a=prod terraform plan -var 'b=prod'\n# -var c=prod\n", "README.md": "TF_VAR_c=prod",
		"policies/dev.json": "", "policies/prod.json": "", "net/main.tf": backend("prod/net"),
	}
	for _, name := range []string{"a", "b", "c"} {
		files[name+"/main.tf"] = backend(name) + "variable \"" + name + "\" { default = \"dev\" }\n" +
			gives(`file("../policies/${var.`+name+`}.json")`) + readsState(`{ bucket = "states", key = "${var.`+name+`}/net" }`)
	}
	r := newRepository(t, files)
	r.expect(edit{"policies/prod.json", "a b"}, edit{"net/main.tf", "net a b"})
	r.environ = process.Env{"TF_VAR_a=dev"}
	r.expect(edit{"policies/prod.json", "b"})
}

func TestDirectiveThatDeploys(t *testing.T) {
	t.Parallel()
	r := newRepository(t, texts{
		"live/BUILD.bazel": "# tf:exclude new\n", "live/new/main.tf": backend("new"), "other/main.tf": backend("other"),
	})
	r.expect(edit{"live/BUILD.bazel", ""}, edit{"-live/BUILD.bazel", "live/new"})
}

func TestScriptsThatPassValues(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]bool{
		"terraform plan -var a=1": true, `args: ["-var-file=a"]`: true, "tofu init --backend-config=a": true, "TF_WORKSPACE: dev": true,
		"echo a=1 > a/ci.auto.tfvars": true, "cp $ENV terraform.tfvars": true, "tofu workspace select prod": true,
		"uses: dflook/terraform-plan@v2": true, "uses: dflook/terraform-fmt@v2": false, "paths: [*.tfvars, *.auto.tfvars]": false,
		"a wrong env-var name": false, "--variant=a": false, "# pass -var-file": false, "\x00TF_VAR_a": false,
	} {
		if got := newScript("", text, map[string]*regexp.Regexp{}) != nil; got != want {
			t.Errorf("%q: got %v", text, got)
		}
	}
}

func TestFilesThatScriptsName(t *testing.T) {
	t.Parallel()
	s := newScript("", `paths: ["services/**", "*.py"]
		. "$ROOT/ci/common.sh" # and more
		values=envs/${{ matrix.name }}.json
		terraform plan -var-file=$NAME.vars`, nil)
	for file, want := range map[string]bool{
		"/top/ci/common.sh": true, "/top/envs/dev.json": true, "/top/a/dev.vars": true,
		"/top/common.sh": false, "/top/renovate.json": false, "/top/services/main.py": false,
	} {
		if got := slices.ContainsFunc(s.patterns(), func(pattern string) bool { return endsLike(file, pattern) }); got != want {
			t.Errorf("%s: got %v with the patterns %q", file, got, s.patterns())
		}
	}
}

// An application's code selects the directories that may get a build of it.
func TestBuiltFiles(t *testing.T) {
	t.Parallel()
	files := texts{
		".gitignore": "dist/\n.terragrunt-*\n*.tfstate\n", "vendor/a.zip": "", "functions/a/main.py": "", "module/motd": "",
		"public/.gitignore": "*\n!.gitignore\n!index.html\n", "public/index.html": "", "kept/.gitkeep": "",
		"java/gradle-wrapper.jar": "", "lib/a.py": "", "service/iam.tf": "",
		"ci.yml": "IMAGE: $(cat image.txt)", "root.hcl": "",
		"module/main.tf":       gives(`file("motd")`),
		"+unit/terragrunt.hcl": unit("../module", `inputs = { a = filesha256("../out/app") }`),
		"-unit/terragrunt.hcl": unit("../module", `inputs = { a = fileexists("../out/app"), key = "a.tfstate", b = get_env("IMAGE") }`,
			includesRoot, dependsOn("../.terragrunt-stack/a")),
	}
	resource := func(argument string) string { return "resource \"a\" \"b\" {\n  " + argument + "\n}\n" }
	for name, text := range map[string]string{
		"+external": "data \"external\" \"a\" {}\n",
		"+beside": "data \"archive_file\" \"a\" {\n  source_dir = \"${path.module}/../dist/${each.key}\"\n" +
			"  output_path = \"${path.module}/../dist/${each.key}.zip\"\n}\n",
		"+jar":      gives(`filesha256("../java/${each.key}/app.jar")`),
		"+namesake": "data \"archive_file\" \"a\" {\n  output_path = \"a.zip\"\n}\n" + gives(`filesha256("../out/a.zip")`),
		"+kept":     gives(`fileset("../kept", "**")`),
		"+public":   gives(`fileset("../public", "**")`),
		"-library":  gives(`fileset("../lib", "*.py")`),
		"+hash":     gives(`filesha256("../out/app")`),
		"+ignored":  resource(`context = "../dist"`),
		"+mention":  resource(`package = "../out/app.jar"`),
		"+partial":  resource(`source = "${path.module}/../functions/${each.key}/out.zip"`),
		"+site":     gives(`fileset("../functions", "**/*.html")`),
		"-archive": "data \"archive_file\" \"a\" {\n  output_path = \"${path.module}/../dist/a.zip\"\n}\n" +
			resource(`filename = "../dist/a.zip"`),
		"-outside": gives(`file("../../key.pem")`),
		"-secret":  resource(`path = "secret/app"`),
		"-tracked": gives(`filesha256("../vendor/a.zip")`),
	} {
		files[name+"/main.tf"] = backend(name) + text
	}
	const built = "+beside +external +hash +ignored +jar +kept +mention +namesake +partial +public +site +unit"
	newRepository(t, files).expect(
		edit{"src/main.go", built}, edit{"service/main.py", built}, edit{"lib/a.py", built + " -library"}, edit{"image.txt", built + " -unit"},
		edit{"content/post.md", "+kept +public +site"}, edit{"root.hcl", "-unit"}, edit{"module/motd", "+unit -unit"},
	)
}
