package rootset_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	. "rules_tf_mirror/tools/internal/targets/sync/workspacetest"
)

func TestEnvironmentLayouts(t *testing.T) {
	for name, layout := range map[string]struct {
		directives string // in the top-level BUILD file
		files      Files
		want       []string // of //db
		findings   []string
	}{
		"account in the name": {
			"backend_files={env}.*.s3.tfbackend",
			Files{"db/dev.1.s3.tfbackend": `prefix = "dev"`, "db/two.1.s3.tfbackend": "", "db/two.2.s3.tfbackend": ""},
			[]string{"dev dev.1.s3.tfbackend"}, []string{"two.2.s3.tfbackend"},
		},
		"fixed and auto-loaded files are no environments": {
			"var_files=common.tfvars var_files={env}.tfvars var_files={env}.more.tfvars? workspace={env}",
			Files{"db/common.tfvars": "", "db/terraform.tfvars": "", "db/dev.tfvars": "", "db/prod.tfvars": "", "db/prod.more.tfvars": ""},
			[]string{"dev common.tfvars dev.tfvars dev", "prod common.tfvars prod.tfvars prod.more.tfvars prod"}, []string{"!incomplete"},
		},
		"a shared file alone": {
			"var_files=../{env}.tfvars workspace={env}", Files{"dev.tfvars": ""}, []string{"tf"}, []string{"db"},
		},
		"a directory per environment": {
			"var_files={env}/terraform.tfvars workspace={env}", Files{"db/dev/terraform.tfvars": ""},
			[]string{"dev_root dev/terraform.tfvars dev"}, nil,
		},
		"one name begins with another": {
			"var_files=//{dir}-{env}.tfvars workspace={env}", Files{"db-dev.tfvars": "", "db-old-dev.tfvars": "", "db-old/main.tf": StateAt("o")},
			[]string{"dev //:db-dev.tfvars dev"}, nil,
		},
		"several directives": {
			"envs=dev,prod backend_config=prefix={path}/{env}\n" + Directive + "envs=prod workspace=live\n" +
				Directive + "envs=prod name={env}-eu workspace=eu",
			nil, []string{"dev prefix db/dev", "prod live", "prod-eu eu"}, nil,
		},
		"a nearer directive": {
			"envs=dev workspace={env}", Files{"db/BUILD.bazel": Directive + "envs=prod workspace={dir}-{env}"}, []string{"prod db-prod"}, nil,
		},
		"an empty directive": {"envs=dev workspace={env}", Files{"db/BUILD.bazel": Directive}, []string{"tf"}, nil},
		"a listed environment lacks its file": {
			"envs=dev,prod var_files={env}.tfvars workspace={env}", Files{"db/dev.tfvars": ""},
			[]string{"dev dev.tfvars dev"}, []string{"db/prod.tfvars"},
		},
		"an ignored file": {
			"var_files={env}.tfvars workspace={env}", Files{".gitignore": "mine.tfvars", "db/mine.tfvars": "", "db/dev.tfvars": ""},
			[]string{"dev dev.tfvars dev"}, nil,
		},
		"one state": {"var_files={env}.tfvars", Files{"db/a.tfvars": "", "db/b.tfvars": ""}, nil, []string{"//db:a and //db:b"}},
		"one state in copied files": {
			"backend_files={env}.hcl", Files{"db/a.hcl": `prefix = "a"`, "db/b.hcl": `prefix = "/a/"`, "db/c.hcl": `prefix = "c"`},
			[]string{"c c.hcl"}, []string{"//db:a and //db:b"},
		},
		"one state in two modules": {
			"envs=dev backend_config=prefix={env}", Files{"web/main.tf": StateAt("web")}, nil, []string{"//db:dev and //web:dev"},
		},
		"a file that is named and matched": {
			"var_files={env}/z.tfvars var_files={env}/*.tfvars var_files={env}/a.tfvars name=x workspace={env}",
			Files{"db/dev/a.tfvars": "", "db/dev/m.tfvars": "", "db/dev/z.tfvars": ""},
			[]string{"x dev/z.tfvars dev/m.tfvars dev/a.tfvars dev"}, nil,
		},
		"a list as a value":   {`envs=dev tfvars=zones=["a"]`, nil, nil, []string{"variable or backend file"}},
		"a mistyped key":      {"var_file={env}.tfvars", Files{"db/dev.tfvars": ""}, nil, []string{"var_file:"}},
		"a mistyped variable": {"envs=dev workspace={env} tfvars=stgae={env}", nil, []string{"dev dev"}, []string{"stgae"}},
	} {
		t.Run(name, func(t *testing.T) {
			c := NewCheckout(t, Files{"BUILD.bazel": Directive + layout.directives + "\n", "db/main.tf": StateAt("db")})
			c.Write(layout.files)
			c.Mentions(c.Sync(), layout.findings...)
			c.Roots("db", "var_files backend_files backend_config tfvars workspace", layout.want...)
		})
	}
}

func TestEnvironmentsOverTime(t *testing.T) {
	const attributes = "var_files tfvars workspace tags"
	c := NewCheckout(t, Files{"db/main.tf": StateAt("db") + `variable "stage" {}`, "values/dev.tfvars": "", "values/prod.tfvars": ""})
	c.Mentions(c.Sync(), "values/dev.tfvars, values/prod.tfvars")
	c.Commit()

	c.Write(Files{"db/BUILD.bazel": Directive + "var_files=../values/{env}.tfvars workspace={env}\n\n" + c.Read("db/BUILD.bazel")})
	c.Sync()
	c.Roots("db", attributes, "tf", "dev //:values/dev.tfvars dev dev", "prod //:values/prod.tfvars prod prod")
	if !slices.Equal(c.Last.Replaced, []string{"//db:tf"}) {
		t.Errorf("replaced: %q", c.Last.Replaced)
	}

	c.Replace("db/BUILD.bazel", "tf_root_module(\n", "# keep\ntf_root_module(\n")
	c.Replace("db/BUILD.bazel", `tags = ["prod"],`, `tags = ["manual", "prod"], tfvars = {"stage": "live"},`)
	c.Replace("db/BUILD.bazel", `["//:values/dev.tfvars"]`, "[\n\"first.tfvars\",  # keep\n\"//:values/dev.tfvars\",\n]")
	c.Write(Files{"db/first.tfvars": ""})
	before := c.Read("db/BUILD.bazel")
	if findings := c.Sync(); findings != "" || len(c.Last.Replaced) > 0 || c.Read("db/BUILD.bazel") != before {
		t.Errorf("hand-written values: %s\n%s", findings, c.Read("db/BUILD.bazel"))
	}

	c.Replace("db/BUILD.bazel", "\"first.tfvars\",  # keep\n", "")
	c.Replace("db/BUILD.bazel", "workspace={env}", "backend_config=prefix={env}")
	c.Write(Files{"values/BUILD.bazel": ""})
	c.Mentions(c.Sync(), "//db:prod: workspace")
	c.Roots("db", attributes+" backend_config",
		"tf", "dev //values:dev.tfvars dev prefix dev", "prod //values:prod.tfvars stage live manual prod prefix prod")
	c.Mentions(c.Read("BUILD.bazel"), "!.tfvars")
	c.Mentions(c.Read("values/BUILD.bazel"), "dev.tfvars", "prod.tfvars")

	// Neither a lost file nor a lost key may leave a root with other values or another state.
	before = c.Read("db/BUILD.bazel")
	c.Replace("db/BUILD.bazel", " backend_config=prefix={env}", "")
	c.Mentions(c.Sync(), "//db:dev and //db:prod")
	c.Roots("db", "backend_config", "tf", "dev prefix dev", "prod prefix prod")
	c.Write(Files{"db/BUILD.bazel": before})
	Check(t, os.Remove(filepath.Join(c.Dir, "values/prod.tfvars")))
	c.Mentions(c.Sync(), "//db:prod")
	c.Roots("db", "var_files", "tf", "dev //values:dev.tfvars", "prod //values:prod.tfvars")
}

func TestHandWrittenEnvironment(t *testing.T) {
	c := NewCheckout(t, Files{"db/main.tf": StateAt("db"), "db/BUILD.bazel": LoadRules + Directive + "envs=dev,prod,qa workspace={env}\n" +
		`tf_module(name = "db", version = "1.9.5")
tf_root_module(name = "prod", module = ":db", workspace = "live")
tf_root_module(name = "test", module = ":db", env = {"TF_WORKSPACE": "qa"})`})
	c.Mentions(c.Sync(), "//db:prod", "//db:test and //db:qa")
	c.Roots("db", "workspace version", "prod live", "test", "dev dev 1.9.5")
}

func TestNewLabelOfAFileNeedsNoReview(t *testing.T) {
	c := NewCheckout(t, Files{
		"BUILD.bazel": Directive + "var_files=values/{env}.tfvars backend_config=key={env}\n",
		"db/main.tf":  InBucket + Managing("db"), "db/values/prod.tfvars": "",
	})
	c.Sync()
	c.Write(Files{"db/values/BUILD.bazel": ""})
	c.Mentions(c.Sync(), "!var_files")
	c.Roots("db", "var_files", "prod //db/values:prod.tfvars")
}
