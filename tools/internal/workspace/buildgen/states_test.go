package buildgen

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
)

func TestKeptFilesKeepTheirPlace(t *testing.T) {
	c := newCheckout(t, files{
		"db/main.tf": stateAt("db"), "v/dev.tfvars": "", "v/all.tfvars": "", "v/base.tfvars": "", "w/dev.tfvars": "",
		"db/BUILD.bazel": directive + "var_files=../v/all.tfvars var_files=../v/{env}.tfvars envs=dev workspace={env}\n",
	})
	c.sync()
	c.replace("db/BUILD.bazel", `"//:v/all.tfvars",`, "\"first.tfvars\",  # keep\n\"//:v/all.tfvars\",\n\"middle.tfvars\",  # keep")
	c.replace("db/BUILD.bazel", `"//:v/dev.tfvars",`, "\"//:v/dev.tfvars\",\n\"last.tfvars\",  # keep")
	c.write(files{"v/BUILD.bazel": ""})
	c.sync()
	c.roots("db", "var_files", "dev first.tfvars //v:all.tfvars middle.tfvars //v:dev.tfvars last.tfvars")

	c.replace("db/BUILD.bazel", "var_files=../v/all.tfvars", "var_files=../v/base.tfvars")
	c.replace("db/BUILD.bazel", " envs=", " var_files=../w/{env}.tfvars envs=")
	c.sync()
	c.roots("db", "var_files", "dev first.tfvars //v:base.tfvars middle.tfvars //v:dev.tfvars //:w/dev.tfvars last.tfvars")
}

func TestHiddenRootsGetNoTwins(t *testing.T) {
	const value = "envs=dev,prod workspace={env}\n"
	c := newCheckout(t, files{
		"BUILD.bazel": directive + value, "db/main.tf": stateAt("db"), "root.bzl": loadRules,
		"db/BUILD.bazel": `load("//:root.bzl", "root")` + "\n" + `root(name = "dev", module = ":db", workspace = "dev")` + "\n",
	})
	c.mentions(c.sync(), "db may have roots")
	c.roots("db", "")
	c.write(files{"db/BUILD.bazel": directive + "envs=prod workspace={env}\n" + c.read("db/BUILD.bazel")})
	c.sync()
	c.roots("db", "", "prod")
}

func TestStateIsThatOfTheRule(t *testing.T) {
	const unknownBackend = "terraform {\n  backend \"kubernetes\" {}\n}\n"
	c := newCheckout(t, files{
		"db/main.tf": unknownBackend, "db/dev.hcl": `secret_suffix = "dev"`, "db/prod.hcl": `secret_suffix = "prod"`,
		"db/BUILD.bazel": loadRules + directive + "backend_files={env}.hcl\n" +
			`tf_root_module(name = "live", module = ":db", backend_files = ["prod.hcl"])`,
	})
	c.mentions(c.sync(), "//db:live and //db:prod")
	c.roots("db", "", "live", "dev")

	c = newCheckout(t, files{"db/main.tf": stateAt("db"), "db/BUILD.bazel": directive + "envs=dev\n"})
	c.sync()
	c.replace("db/BUILD.bazel", `name = "dev",`, `name = "dev", workspace = "mine",`)
	c.replace("db/BUILD.bazel", "envs=dev", "envs=dev,prod")
	c.syncAsking("//db:prod", "b/db/default.tfstate") // dev may have left its resources there
	c.replace("db/BUILD.bazel", `name = "dev",`, `name = "dev", abandoned_states = ["b/db/default.tfstate"],`)
	c.sync()
	c.roots("db", "workspace", "dev mine", "prod")
}

func TestTofuBackendWithVariables(t *testing.T) {
	c := newCheckout(t, files{
		"BUILD.bazel":   directive + "var_files={env}.tfvars\n",
		"db/main.tf":    stateAt("db/${var.stage}") + `variable "stage" {}`,
		"db/dev.tfvars": `stage = "dev"`, "db/prod.tfvars": `stage = "prod"`, "db/copy.tfvars": `stage = "dev"`,
		"app/main.tf":     stateAt("app") + reads("db", `"db/${tofu.workspace}"`),
		"app/BUILD.bazel": directive + "envs=prod workspace={env}\n",
	})
	w, err := Load(t.Context(), Options{Dir: c.dir, Tool: provider.OpenTofu})
	check(t, err)
	check(t, w.Read(nil))
	links, _ := w.states.findLinks(w.roots)
	if got := describeLinks(links); !slices.Equal(got, []string{"//app:prod reads //db:prod"}) || len(w.Errors) != 1 {
		t.Errorf("links: %s, errors: %q", got, w.Errors)
	}
}

func TestCopiedRootIsLeftAlone(t *testing.T) {
	c := newCheckout(t, files{"db/main.tf": stateAt("db"), "db/BUILD.bazel": directive + "envs=dev workspace={env}\n"})
	c.sync()
	c.write(files{"db/BUILD.bazel": c.read("db/BUILD.bazel") + "\n# Environment dev of gazelle:tf_environments, which sets workspace.\n" +
		`tf_root_module(name = "mine", module = ":db", workspace = "mine")`})
	c.replace("db/BUILD.bazel", "workspace={env}", "workspace=db-{env}")
	c.mentions(c.sync(), "//db:mine")
	c.roots("db", "workspace", "dev db-dev", "mine mine")
}

func TestModuleWithLocalStateKeepsItsDirective(t *testing.T) {
	c := newCheckout(t, files{"db/main.tf": "", "db/BUILD.bazel": directive + "envs=dev workspace={env}\n"})
	c.sync()
	c.write(files{"db/bootstrap/main.tf": stateAt("bootstrap")})
	c.replace("db/BUILD.bazel", "envs=dev", "envs=dev,prod")
	c.sync()
	c.roots("db", "workspace", "dev dev", "prod prod")
}

func TestBackendFilesLeaveData(t *testing.T) {
	c := newCheckout(t, files{"db/main.tf": partial, "db/state/dev.hcl": `key = "dev"`, "db/policy.json": ""})
	c.sync()
	c.expect(moduleKind, "db", "data", "db policy.json state/dev.hcl")
	c.write(files{"BUILD.bazel": directive + "backend_files=state/{env}.hcl\n"})
	c.sync()
	c.expect(moduleKind, "db", "data", "db policy.json")
}

func TestTerragruntUnitGetsNoRoot(t *testing.T) {
	c := newCheckout(t, files{"db/main.tf": stateAt("db"), "db/terragrunt.hcl": ""})
	c.sync()
	c.roots("db", "")
	c.write(files{"BUILD.bazel": "# gazelle:tf_root db\n"})
	c.sync()
	c.roots("db", "", "tf")
}

func TestRootsOfOneModuleWithOneState(t *testing.T) {
	rule := func(name, attributes string) string {
		return fmt.Sprintf("tf_root_module(name = %q, module = \"//app\", backend_config = {\"key\": \"prod\"}, %s)\n", name, attributes)
	}
	const values = `var_files = ["v.tfvars"]`
	for name, c := range map[string]struct {
		files    files
		isShared bool
	}{
		"edited copy":     {files{"qa/BUILD.bazel": loadRules + rule("tf", values), "qa/v.tfvars": `name = "qa"`}, true},
		"values in env":   {files{"qa/BUILD.bazel": loadRules + rule("tf", `env = {"TF_VAR_name": "qa"}`)}, true},
		"computed values": {files{"qa/BUILD.bazel": loadRules + rule("tf", `tfvars_deps = {"name": ":n"}`)}, true},
		"equal values":    {files{"qa/BUILD.bazel": loadRules + rule("tf", `tfvars = {"name": "prod"}`)}, false},
		"copied rule":     {files{"prod/BUILD.bazel": loadRules + rule("tf", values) + rule("qa", `env = {"A": "b"}`)}, true},
		"other env":       {files{"prod/BUILD.bazel": loadRules + rule("tf", values) + rule("ro", values+`, env = {"TF_VAR_role": "ro"}`)}, false},
	} {
		w := newCheckout(t, files{
			"app/main.tf": inBucket + managing("it"), "prod/BUILD.bazel": loadRules + rule("tf", values), "prod/v.tfvars": `name = "prod"`,
		})
		w.write(c.files)
		if findings := w.sync(); strings.Contains(findings, "b/prod") != c.isShared {
			t.Errorf("%s: %s", name, findings)
		}
	}
}

func TestCopiedLocalState(t *testing.T) {
	state := func(lineage, id string) string {
		const format = `{"lineage": %q, "resources": [{"mode": "managed", "type": "a", "instances": [{"attributes": {"id": %q}}]}]}`
		return fmt.Sprintf(format, lineage, id)
	}
	for _, file := range []string{"terraform.tfstate", "terraform.tfstate.d/dev/terraform.tfstate"} {
		c := newCheckout(t, files{"db/main.tf": onDisk, "db/" + file: state("one", "x")})
		c.sync()
		c.copy("db", "cache")
		c.mentions(c.sync(), "cache/"+file, "db/"+file)
		for _, own := range []string{state("one", "the other half"), state("two", "x")} {
			c.write(files{"cache/" + file: own})
			c.mentions(c.sync(), "!"+file)
		}
	}
}
