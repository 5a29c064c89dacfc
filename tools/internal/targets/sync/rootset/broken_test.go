package rootset_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	. "rules_tf_mirror/tools/internal/targets/sync/workspacetest"
)

func TestBrokenRoots(t *testing.T) {
	c := NewCheckout(t, Files{
		"db/main.tf": StateAt("db"), "db/dev.tfvars": "", "db/prod.tfvars": "", "app/main.tf": StateAt("app"),
		"db/BUILD.bazel":  Directive + "var_files={env}.tfvars workspace={env}\n",
		"app/BUILD.bazel": LoadRules + `tf_root_module(name = "tf", module = ":app", after = ["//db:prod"])`,
	})
	expect := func(want ...string) {
		t.Helper()
		if c.Sync(); !slices.Equal(c.Last.Broken, want) {
			t.Errorf("broken: %q, want %q", c.Last.Broken, want)
		}
	}
	expect()
	c.Replace("app/BUILD.bazel", "//db:prod", "//db:tf")
	expect("//app:tf")
	c.Replace("app/BUILD.bazel", "//db:tf", "//db:prod")
	Check(t, os.Remove(filepath.Join(c.Dir, "db/dev.tfvars")))
	expect("//db:dev")
}

func TestRemovedDirectiveIsReported(t *testing.T) {
	c := NewCheckout(t, Files{"db/main.tf": StateAt("db"), "BUILD.bazel": Directive + "envs=dev workspace={env}\n"})
	c.Sync()
	c.Write(Files{"BUILD.bazel": ""})
	c.Mentions(c.Sync(), "//db:dev")
	c.Roots("db", "workspace", "dev dev")
}

func TestModuleWithoutEnvironment(t *testing.T) {
	c := NewCheckout(t, Files{
		"BUILD.bazel": Directive + "var_files={env}.tfvars workspace={env}\n", "plain/main.tf": StateAt("plain"),
		"varying/main.tf": StateAt("varying") + `output "o" { value = terraform.workspace }`,
	})
	c.Sync()
	c.Mentions(c.Sync(), "plain has no environment", "varying gets no root")
	c.Roots("plain", "", "tf")
	c.Roots("varying", "")
}

func TestInvalidValuesKeepTheOrder(t *testing.T) {
	c := NewCheckout(t, Files{
		"BUILD.bazel": Inferring, "db/main.tf": StateAt("db"), "app/terraform.tfvars": `key = "db"`,
		"app/main.tf": StateAt("app") + `variable "key" { default = "other" }` + "\n" + Reads("it", "var.key"),
	})
	c.Sync()
	c.Write(Files{"app/terraform.tfvars": "key = \"db\"\nx ="})
	c.Mentions(c.Sync(), "app/terraform.tfvars")
	c.Roots("app", "after", "tf //db:tf")
}

func TestValuesOutsideSparseCheckoutStay(t *testing.T) {
	for _, files := range []string{"envs=prod var_files=//values/{env}/db.tfvars?", "var_files=//values/{env}/{dir}.tfvars"} {
		c := NewCheckout(t, Files{"BUILD.bazel": Directive + files, "values/prod/db.tfvars": "", "db/main.tf": StateAt("db")})
		c.Sync()
		c.Commit()
		c.Git("sparse-checkout", "set", "--cone", "db")
		c.Mentions(c.Sync(), "values/prod/db.tfvars does not exist", "!destroy")
		c.Roots("db", "var_files", "prod //:values/prod/db.tfvars")
	}
}
