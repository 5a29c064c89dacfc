package buildgen

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"rules_tf_mirror/tools/internal/support/textfile"
)

func TestBrokenRoots(t *testing.T) {
	c := newCheckout(t, files{
		"db/main.tf": stateAt("db"), "db/dev.tfvars": "", "db/prod.tfvars": "", "app/main.tf": stateAt("app"),
		"db/BUILD.bazel":  directive + "var_files={env}.tfvars workspace={env}\n",
		"app/BUILD.bazel": loadRules + `tf_root_module(name = "tf", module = ":app", after = ["//db:prod"])`,
	})
	expect := func(want ...string) {
		t.Helper()
		if c.sync(); !slices.Equal(c.last.Broken, want) {
			t.Errorf("broken: %q, want %q", c.last.Broken, want)
		}
	}
	expect()
	c.replace("app/BUILD.bazel", "//db:prod", "//db:tf")
	expect("//app:tf")
	c.replace("app/BUILD.bazel", "//db:tf", "//db:prod")
	check(t, os.Remove(filepath.Join(c.dir, "db/dev.tfvars")))
	expect("//db:dev")
}

func TestRemovedDirectiveIsReported(t *testing.T) {
	c := newCheckout(t, files{"db/main.tf": stateAt("db"), "BUILD.bazel": directive + "envs=dev workspace={env}\n"})
	c.sync()
	c.write(files{"BUILD.bazel": ""})
	c.mentions(c.sync(), "//db:dev")
	c.roots("db", "workspace", "dev dev")
}

func TestModuleWithoutEnvironment(t *testing.T) {
	c := newCheckout(t, files{
		"BUILD.bazel": directive + "var_files={env}.tfvars workspace={env}\n", "plain/main.tf": stateAt("plain"),
		"varying/main.tf": stateAt("varying") + `output "o" { value = terraform.workspace }`,
	})
	c.sync()
	c.mentions(c.sync(), "plain has no environment", "varying gets no root")
	c.roots("plain", "", "tf")
	c.roots("varying", "")
}

func TestInvalidValuesKeepTheOrder(t *testing.T) {
	c := newCheckout(t, files{
		"BUILD.bazel": inferring, "db/main.tf": stateAt("db"), "app/terraform.tfvars": `key = "db"`,
		"app/main.tf": stateAt("app") + `variable "key" { default = "other" }` + "\n" + reads("it", "var.key"),
	})
	c.sync()
	c.write(files{"app/terraform.tfvars": "key = \"db\"\nx ="})
	c.mentions(c.sync(), "app/terraform.tfvars")
	c.roots("app", "after", "tf //db:tf")
}

func TestByteOrderMarkHidesNoDirective(t *testing.T) {
	text := textfile.BOM + directive + "envs=dev workspace={env}\n"
	c := newCheckout(t, files{"live/BUILD.bazel": text, "live/db/main.tf": stateAt("db")})
	c.mentions(c.sync(), "live/BUILD.bazel")
	c.roots("live/db", "")
	if c.read("live/BUILD.bazel") != text {
		t.Errorf("it was rewritten:\n%s", c.read("live/BUILD.bazel"))
	}
}

func TestOnlyUnusedValuesAreReported(t *testing.T) {
	c := newCheckout(t, files{
		"db/main.tf": stateAt("db"), "db/half.tfvars": "", "db/BUILD.bazel": directive + "var_files={env}.tfvars backend_files={env}.hcl\n",
		"app/main.tf": stateAt("app"), "v/my file.tfvars": "", "v/dev.tfbackend": "", "v/prod.tfbackend": "",
		"app/BUILD.bazel": loadRules +
			`tf_root_module(name = "tf", module = ":app", env = {"TF_CLI_ARGS_plan": "-var-file='../v/my file.tfvars'"})`,
	})
	c.mentions(c.sync(), "no root uses: v/dev.tfbackend, v/prod.tfbackend\n")
}
