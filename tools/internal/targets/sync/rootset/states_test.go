package rootset_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/lock/buildfiles"
	. "rules_tf_mirror/tools/internal/targets/sync/workspacetest"
)

func TestKeptFilesKeepTheirPlace(t *testing.T) {
	c := NewCheckout(t, Files{
		"db/main.tf": StateAt("db"), "v/dev.tfvars": "", "v/all.tfvars": "", "v/base.tfvars": "", "w/dev.tfvars": "",
		"db/BUILD.bazel": Directive + "var_files=../v/all.tfvars var_files=../v/{env}.tfvars envs=dev workspace={env}\n",
	})
	c.Sync()
	c.Replace("db/BUILD.bazel", `"//:v/all.tfvars",`, "\"first.tfvars\",  # keep\n\"//:v/all.tfvars\",\n\"middle.tfvars\",  # keep")
	c.Replace("db/BUILD.bazel", `"//:v/dev.tfvars",`, "\"//:v/dev.tfvars\",\n\"last.tfvars\",  # keep")
	c.Write(Files{"v/BUILD.bazel": ""})
	c.Sync()
	c.Roots("db", "var_files", "dev first.tfvars //v:all.tfvars middle.tfvars //v:dev.tfvars last.tfvars")

	c.Replace("db/BUILD.bazel", "var_files=../v/all.tfvars", "var_files=../v/base.tfvars")
	c.Replace("db/BUILD.bazel", " envs=", " var_files=../w/{env}.tfvars envs=")
	c.Sync()
	c.Roots("db", "var_files", "dev first.tfvars //v:base.tfvars middle.tfvars //v:dev.tfvars //:w/dev.tfvars last.tfvars")
}

func TestHiddenRootsGetNoTwins(t *testing.T) {
	const value = "envs=dev,prod workspace={env}\n"
	c := NewCheckout(t, Files{
		"BUILD.bazel": Directive + value, "db/main.tf": StateAt("db"), "root.bzl": LoadRules,
		"db/BUILD.bazel": `load("//:root.bzl", "root")` + "\n" + `root(name = "dev", module = ":db", workspace = "dev")` + "\n",
	})
	c.Mentions(c.Sync(), "db may have roots")
	c.Roots("db", "")
	c.Write(Files{"db/BUILD.bazel": Directive + "envs=prod workspace={env}\n" + c.Read("db/BUILD.bazel")})
	c.Sync()
	c.Roots("db", "", "prod")
}

func TestStateIsThatOfTheRule(t *testing.T) {
	const unknownBackend = "terraform {\n  backend \"kubernetes\" {}\n}\n"
	c := NewCheckout(t, Files{
		"db/main.tf": unknownBackend, "db/dev.hcl": `secret_suffix = "dev"`, "db/prod.hcl": `secret_suffix = "prod"`,
		"db/BUILD.bazel": LoadRules + Directive + "backend_files={env}.hcl\n" +
			`tf_root_module(name = "live", module = ":db", backend_files = ["prod.hcl"])`,
	})
	c.Mentions(c.Sync(), "//db:live and //db:prod")
	c.Roots("db", "", "live", "dev")

	c = NewCheckout(t, Files{"db/main.tf": StateAt("db"), "db/BUILD.bazel": Directive + "envs=dev\n"})
	c.Sync()
	c.Replace("db/BUILD.bazel", `name = "dev",`, `name = "dev", workspace = "mine",`)
	c.Replace("db/BUILD.bazel", "envs=dev", "envs=dev,prod")
	c.SyncAsking("//db:prod", "b/db/default.tfstate") // dev may have left its resources there
	c.Replace("db/BUILD.bazel", `name = "dev",`, `name = "dev", abandoned_states = ["b/db/default.tfstate"],`)
	c.Sync()
	c.Roots("db", "workspace", "dev mine", "prod")
}

func TestTofuBackendWithVariables(t *testing.T) {
	c := NewCheckout(t, Files{
		"BUILD.bazel":   Directive + "var_files={env}.tfvars\n",
		"db/main.tf":    StateAt("db/${var.stage}") + `variable "stage" {}`,
		"db/dev.tfvars": `stage = "dev"`, "db/prod.tfvars": `stage = "prod"`, "db/copy.tfvars": `stage = "dev"`,
		"app/main.tf":     StateAt("app") + Reads("db", `"db/${tofu.workspace}"`),
		"app/BUILD.bazel": Directive + "envs=prod workspace={env}\n",
	})
	w, err := Load(t.Context(), buildfiles.Options{Dir: c.Dir, Tool: provider.OpenTofu})
	Check(t, err)
	Check(t, w.Read(t.Context(), nil))
	if got := w.Links(); !slices.Equal(got, []string{"//app:prod reads //db:prod"}) || len(w.Errors) != 1 {
		t.Errorf("links: %s, errors: %q", got, w.Errors)
	}
}

func TestCopiedRootIsLeftAlone(t *testing.T) {
	c := NewCheckout(t, Files{"db/main.tf": StateAt("db"), "db/BUILD.bazel": Directive + "envs=dev workspace={env}\n"})
	c.Sync()
	c.Write(Files{"db/BUILD.bazel": c.Read("db/BUILD.bazel") + "\n# Environment dev of gazelle:tf_environments, which sets workspace.\n" +
		`tf_root_module(name = "mine", module = ":db", workspace = "mine")`})
	c.Replace("db/BUILD.bazel", "workspace={env}", "workspace=db-{env}")
	c.Mentions(c.Sync(), "//db:mine")
	c.Roots("db", "workspace", "dev db-dev", "mine mine")
}

func TestModuleWithLocalStateKeepsItsDirective(t *testing.T) {
	c := NewCheckout(t, Files{"db/main.tf": "", "db/BUILD.bazel": Directive + "envs=dev workspace={env}\n"})
	c.Sync()
	c.Write(Files{"db/bootstrap/main.tf": StateAt("bootstrap")})
	c.Replace("db/BUILD.bazel", "envs=dev", "envs=dev,prod")
	c.Sync()
	c.Roots("db", "workspace", "dev dev", "prod prod")
}

func TestRootsOfOneModuleWithOneState(t *testing.T) {
	rule := func(name, attributes string) string {
		return fmt.Sprintf("tf_root_module(name = %q, module = \"//app\", backend_config = {\"key\": \"prod\"}, %s)\n", name, attributes)
	}
	const values = `var_files = ["v.tfvars"]`
	for name, c := range map[string]struct {
		files    Files
		isShared bool
	}{
		"edited copy":     {Files{"qa/BUILD.bazel": LoadRules + rule("tf", values), "qa/v.tfvars": `name = "qa"`}, true},
		"values in env":   {Files{"qa/BUILD.bazel": LoadRules + rule("tf", `env = {"TF_VAR_name": "qa"}`)}, true},
		"computed values": {Files{"qa/BUILD.bazel": LoadRules + rule("tf", `tfvars_deps = {"name": ":n"}`)}, true},
		"equal values":    {Files{"qa/BUILD.bazel": LoadRules + rule("tf", `tfvars = {"name": "prod"}`)}, false},
		"copied rule":     {Files{"prod/BUILD.bazel": LoadRules + rule("tf", values) + rule("qa", `env = {"A": "b"}`)}, true},
		"other env":       {Files{"prod/BUILD.bazel": LoadRules + rule("tf", values) + rule("ro", values+`, env = {"TF_VAR_role": "ro"}`)}, false},
	} {
		w := NewCheckout(t, Files{
			"app/main.tf": InBucket + Managing("it"), "prod/BUILD.bazel": LoadRules + rule("tf", values), "prod/v.tfvars": `name = "prod"`,
		})
		w.Write(c.files)
		if findings := w.Sync(); strings.Contains(findings, "b/prod") != c.isShared {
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
		c := NewCheckout(t, Files{"db/main.tf": OnDisk, "db/" + file: state("one", "x")})
		c.Sync()
		c.Copy("db", "cache")
		c.Mentions(c.Sync(), "cache/"+file, "db/"+file)
		for _, own := range []string{state("one", "the other half"), state("two", "x")} {
			c.Write(Files{"cache/" + file: own})
			c.Mentions(c.Sync(), "!"+file)
		}
	}
}

func TestDefaultRootRepeatsVersion(t *testing.T) {
	c := NewCheckout(t, Files{"db/main.tf": StateAt("db"), "db/BUILD.bazel": LoadRules + `tf_module(name = "db", version = "1.5.7")`})
	c.Sync()
	c.Roots("db", "version", "tf 1.5.7")
	c.Write(Files{"BUILD.bazel": Directive + "envs=prod workspace=default\n"})
	c.Sync()
	c.Roots("db", "version", "prod 1.5.7")
}

func TestAliasOfEnvironment(t *testing.T) {
	const values, role = `var_files = ["prod.tfvars"], `, `env = {"AWS_PROFILE": "ro"}, `
	for attributes, want := range map[string]string{values + role: "!one state", values: "would have one", role: "would have one"} {
		c := Deployed(t, ByPath, InBucket, "db")
		c.Write(Files{"db/BUILD.bazel": c.Read("db/BUILD.bazel") +
			`tf_root_module(name = "ro", module = ":db", backend_config = {"key": "db/prod"}, ` + attributes + ")"})
		c.Mentions(c.Sync(), want)
	}
}

func TestValueNamedLikeRootStays(t *testing.T) {
	const value = `STAGES = [dict(name = "prod")]`
	c := NewCheckout(t, Files{"db/main.tf": StateAt("db"), "db/BUILD.bazel": Directive + "envs=prod workspace={env}\n" + value})
	c.Sync()
	c.Mentions(c.Read("db/BUILD.bazel"), value)
}
