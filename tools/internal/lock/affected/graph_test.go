package affected

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/survey"
	"rules_tf_mirror/tools/internal/support/xslices"
)

func TestStatesThatTheShellCompletes(t *testing.T) {
	t.Parallel()
	partial := func(key string) string {
		return fmt.Sprintf("terraform {\n  backend \"s3\" {\n    key = %q\n  }\n}\n", key)
	}
	r := newRepository(t, texts{
		"network/main.tf": partial("network"), "other/main.tf": partial("other"), "gcs/main.tf": "terraform {\n  backend \"gcs\" {}\n}\n",
		"app/main.tf":      partial("app") + readsKey("network"),
		"by-space/main.tf": partial("by-space") + readsKey("env:/dev/network"),
		"external/main.tf": partial("external") + readsKey("elsewhere"),
		"any/main.tf":      partial("any") + "variable \"key\" {}\n" + readsState("{ key = var.key }"),
	})
	r.expect(edit{"network/main.tf", "network app by-space any"}, edit{"other/main.tf", "other any"}, edit{"gcs/main.tf", "gcs"})
	listed, warnings, _ := r.list("")
	if last := listed[len(listed)-1]; !slices.Equal(last.After, []string{"app", "by-space", "external", "network", "other"}) {
		t.Errorf("got %+v last, want any, which may read every state in s3", last)
	}
	if len(warnings) != 1 || !strings.Contains(warnings[0], "any/main.tf") {
		t.Errorf("got the warnings %q, want one about any", warnings)
	}
}

// In each repository, z is the upstream, so that the alphabet alone gives the wrong order.
func TestUpstreamsOfUnresolvedReferences(t *testing.T) {
	t.Parallel()
	s3 := func(settings ...string) string {
		return "terraform {\n  backend \"s3\" {\n" + strings.Join(settings, "\n") + "\n  }\n}\n"
	}
	inWorkspace := func(config string) string {
		return strings.Replace(readsState(config), "\n", "\n  workspace = terraform.workspace\n", 1)
	}
	for name, c := range map[string]struct {
		files texts
		edit  edit
	}{
		"the key of a workspace": {texts{
			"z/main.tf": s3(`key = "state"`, `workspace_key_prefix = "z"`), "y/main.tf": s3(`key = "state"`, `workspace_key_prefix = "y"`),
			"a/main.tf": backend("a") + readsKey("z/prod/state"), "b/main.tf": backend("b") + readsKey("y/prod/state"),
		}, edit{"z/main.tf", "z a"}},
		"equal keys in other buckets": {texts{
			"dev/z/main.tf": s3(`bucket = "dev"`, `key = "z"`), "dev/a/main.tf": backend("a") + inWorkspace(`{ bucket = "dev", key = "z" }`),
			"test/z/main.tf": s3(`bucket = "test"`, `key = "z"`), "test/a/main.tf": backend("b") + inWorkspace(`{ bucket = "test", key = "z" }`),
		}, edit{"test/z/main.tf", "test/z test/a"}},
		"equal keys in unknown buckets": {texts{
			"dev/z/main.tf": s3(`key = "z"`), "dev/a/main.tf": s3(`key = "a"`) + readsKey("z"),
			"test/z/main.tf": s3(`key = "z"`), "test/a/main.tf": s3(`key = "a"`) + readsKey("z"),
		}, edit{"test/z/main.tf", "dev/a test/z test/a"}},
		"a backend file": {texts{
			"z/main.tf": backend("placeholder"), "z/prod.tfbackend": `key = "prod/z"`, "a/main.tf": backend("a") + readsKey("prod/z"),
		}, edit{"z/main.tf", "z a"}},
		"a variable that a script may set": {texts{
			"z/main.tf": backend("z"), "examples/demo.tfvars": `key = "demo"`, "a/terraform.tfvars": `key = "z"`,
			"a/main.tf": backend("a") + "variable \"key\" {}\n" + readsState(`{ bucket = "states", key = var.key }`),
		}, edit{"z/main.tf", "z a"}},
		"a key that is known in part": {texts{
			"z/main.tf": backend("prod/z"), "y/main.tf": backend("prod/y"),
			"a/main.tf": backend("a") + "variable \"a\" {}\n" + readsState(`{ key = "${var.a}/z" }`),
			"b/main.tf": backend("b") + "variable \"a\" {}\nlocals { all = { y = { key = \"${var.a}/y\" } } }\n" +
				readsState("{ key = lookup(each.value, \"key\") }\n  for_each = var.a == 1 ? local.all : {}"),
			"c/main.tf": backend("c") + readsState(`{ key = "env:/${terraform.workspace}/prod/z" }`),
		}, edit{"z/main.tf", "z a c"}},
		"a unit's key that is known in part": {texts{
			"z/main.tf": "", "z/terragrunt.hcl": "remote_state {\n  backend = \"s3\"\n  config = { key = \"${get_env(\"A\")}/z\" }\n}\n",
			"a/main.tf": backend("a") + readsKey("prod/z"), "b/main.tf": backend("b") + readsKey("prod/y"),
		}, edit{"z/main.tf", "z a"}},
		"ephemeral outputs": {texts{
			"z/main.tf": "terraform {\n  cloud {\n    organization = \"acme\"\n    workspaces { name = \"prod-z\" }\n  }\n}\n",
			"a/main.tf": backend("a") + "ephemeral \"tfe_outputs\" \"it\" { workspace = \"prod-z\" }\n",
			"b/main.tf": backend("b") + "data \"tfe_outputs\" \"it\" { workspace = \"${terraform.workspace}-y\" }\n",
		}, edit{"z/main.tf", "z a"}},
		"a variable file of a unit": {texts{
			"z/main.tf": backend("z"), "a/terragrunt.hcl": unit("../source"), "a/prod.tfvars": `key = "z"`,
			"source/main.tf": "variable \"key\" { default = \"other\" }\n" + readsState(`{ bucket = "states", key = var.key }`),
		}, edit{"z/main.tf", "z a"}},
	} {
		t.Run(name, func(t *testing.T) { newRepository(t, c.files).expect(c.edit) })
	}
}

func TestOrder(t *testing.T) {
	t.Parallel()
	s, err := newRepository(t, texts{
		"a/main.tf": backend("a") + readsKey("b"), "b/main.tf": backend("b") + readsKey("c"), "c/main.tf": backend("c"),
		"eu-prod/main.tf": backend("eu-prod"), "product/main.tf": backend("product"),
		"x/main.tf": backend("x") + readsKey("y"), "y/main.tf": backend("y") + readsKey("x"),
	}).find("")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		ranks    map[string]int
		want     string
		after    []string // of a
		warnings int
	}{
		{nil, "c b a product x y eu-prod", []string{"b"}, 1},
		{map[string]int{"b": -1, "x": -1, "y": -1}, "c a product eu-prod", []string{"c"}, 0},
		{map[string]int{"c": 1, "product": 1, "x": -1, "y": -1}, "eu-prod c b a product", []string{"b"}, 0},
	} {
		listed, warnings := s.List(func(dir string) int { return c.ranks[dir] })
		a := xslices.Find(listed, func(d Directory) bool { return d.Directory == "a" })
		if names(listed) != c.want || !slices.Equal(a.After, c.after) || len(warnings) != c.warnings {
			t.Errorf("%v: got %+v and %q", c.ranks, listed, warnings)
		}
	}
}

func TestSurvey(t *testing.T) {
	t.Parallel()
	r := newRepository(t, texts{
		"module/main.tf": "", "net/main.tf": backend("net"), "prod/main.tf": backend("prod") + readsKey("net") + calls("../module"),
		"hotfix/main.tf": backend("hotfix") + calls("./inner") + calls("../module"), "hotfix/inner/main.tf": "",
		"x/main.tf": backend("x") + readsKey("y"), "y/main.tf": backend("y") + readsKey("x"),
		"partial/main.tf": backend("partial") + readsState(`{ key = "net" }`),

		"net/prod.tfvars": "", "net/terraform.tfvars": "", "net/backend.tfvars": "", "net/tests/a.tfvars": "", "net/demo.tfvars": "",
		"unit/terragrunt.hcl": `inputs = jsondecode(read_tfvars_file("read.tfvars"))` + "\nexclude {\n  if = feature.a.value\n}\n",
		"unit/main.tf":        "", "unit/read.tfvars": "", "unit/envs/dev.tfvars": "",
	})
	r.ignore = []string{"**/demo.tfvars"}
	r.write(texts{"module/main.tf": "\n", "hotfix/inner/main.tf": "\n", "x/a": "", "partial/a": "", "prod/built.zip": ""})
	r.git("add", "x", "partial") // an untracked file is no change of its own
	s, err := r.find("HEAD")
	r.must(err)
	got := xslices.Map(s.Survey(func(dir string) int { return map[string]int{"net": -1}[dir] }), func(d survey.Directory) string {
		text := fmt.Sprint(d.Name, " ", d.Upstream, d.Unordered, d.Likely, d.Reads, d.VariableFiles)
		for i, isSet := range []bool{d.Reason != "", d.IsOwn, d.IsProduction, !d.IsInRoot, d.MayBeExcluded} {
			if isSet {
				text += []string{" changed", " own", " production", " outside", " excludable"}[i]
			}
		}
		return text
	})
	want := []string{
		"hotfix [] [] [] [] [] changed own", "unit [] [] [] [] [unit/envs/dev.tfvars] excludable", "x [] [y] [] [y] [] changed own",
		"y [] [x] [] [x] [] changed", "net [] [] [] [] [net/prod.tfvars] outside", "partial [] [net] [net] [] [] changed own",
		"prod [net] [] [] [net] [] changed production",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
