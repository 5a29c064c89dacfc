package review_test

import (
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/lock/buildfiles"
	. "rules_tf_mirror/tools/internal/targets/sync/workspacetest"
)

// A directive is printed only if the files determine it, and then it gives the environments. Otherwise a note names the files.
func TestSuggestions(t *testing.T) {
	const both = Directive + "var_files={env}.tfvars backend_files={env}.s3.tfbackend"
	for name, layout := range map[string]struct {
		files        Files
		isDetermined bool
	}{
		"nothing else":           {nil, true},
		"a pipeline":             {Files{".github/workflows/a.yml": "run: terraform workspace select a"}, true},
		"another's ignored file": {Files{".gitignore": "keys.tfvars", "web/main.tf": StateAt("web"), "web/keys.tfvars": ""}, true},
		"terraform.workspace":    {Files{"db/more.tf": ReadsWorkspace}, false},
		"an ignored file":        {Files{".gitignore": "keys.tfvars", "db/keys.tfvars": ""}, false},
		"a shared file":          {Files{"values/common.tfvars": ""}, false},
		"a file of a root above": {Files{"main.tf": StateAt("top"), "common.tfvars": ""}, false},
		"an oversized file":      {Files{"db/prod.tfvars": strings.Repeat("#", 9<<20)}, false},
		"no bucket":              {Files{"db/dev.s3.tfbackend": `key = "dev"`}, false},
	} {
		t.Run(name, func(t *testing.T) {
			c := NewCheckout(t, Files{
				"db/main.tf": Partial, "db/dev.tfvars": "", "db/prod.tfvars": "",
				"db/dev.s3.tfbackend": "bucket = \"b\"\nkey = \"dev\"", "db/prod.s3.tfbackend": "bucket = \"b\"\nkey = \"prod\"",
			})
			c.Write(layout.files)
			findings := c.Sync()
			if len(c.Last.Warnings) != 1 || strings.HasSuffix(findings, both) != layout.isDetermined {
				t.Fatal(findings)
			}
			if !layout.isDetermined {
				c.Mentions(findings, "db/prod.tfvars", "docs/targets/environments.md", "!var_files=")
			}
			c.Write(Files{"BUILD.bazel": Directive + "\n"})
			if findings := c.Sync(); findings != "" {
				t.Errorf("with an empty directive: %s", findings)
			}
			if layout.isDetermined {
				c.Write(Files{"BUILD.bazel": both + "\n"})
				c.Sync()
				c.Roots("db", "", "dev", "prod")
			}
		})
	}
}

func TestOneNoteForAllModules(t *testing.T) {
	c := NewCheckout(t, Files{"spaces/main.tf": StateAt("spaces") + ReadsWorkspace, "values/prod.tfvars": ""})
	for name := range strings.FieldsSeq("a b c d e f g h") {
		c.Write(Files{name + "/main.tf": Partial, name + "/" + name + "-dev.tfvars": ""})
	}
	c.Mentions(c.Sync(), "a/a-dev.tfvars", "6 more", "a, b, c and 5 more", "spaces", "!h/h-dev.tfvars")
	if len(c.Last.Warnings) != 1 {
		t.Errorf("warnings: %q", c.Last.Warnings)
	}
	c.Mentions(c.Warnings(buildfiles.Options{Unabridged: true}), "h/h-dev.tfvars", "values/prod.tfvars")
}

func TestDoubtfulEnvironments(t *testing.T) {
	const keyed = "envs=dev backend_config=prefix={env} "
	for name, layout := range map[string]struct {
		directive string
		files     Files
		finding   string // empty for none
	}{
		"no workspace":      {keyed, Files{"db/o.tf": ReadsWorkspace}, "terraform.workspace"},
		"default workspace": {keyed + "workspace=default", Files{"db/o.tf": ReadsWorkspace}, ""},
		"overridden":        {keyed + "var_files=a.tfvars tfvars=stage={env}", Files{"db/a.tfvars": `stage = "d"`}, "db/a.tfvars"},
		"auto-loaded":       {keyed + "tfvars=stage={env}", Files{"db/a.auto.tfvars": `stage = "d"`}, "db/a.auto.tfvars"},
		"the same value":    {keyed + "var_files=a.tfvars tfvars=stage=1", Files{"db/a.tfvars": `stage = 1`}, ""},
		"oversized":         {keyed + "var_files=a.tfvars", Files{"db/a.tfvars": strings.Repeat("#", 9<<20)}, "8 MiB"},
		"oversized, loaded": {keyed, Files{"db/terraform.tfvars": strings.Repeat("#", 9<<20)}, "8 MiB"},
		"optional, absent":  {keyed + "var_files=a.tfvars?", nil, ""},
		"optional, ignored": {keyed + "var_files=../v/a.tfvars?", Files{".gitignore": "v/", "v/a.tfvars": ""}, "v/a.tfvars"},
		"matched, ignored":  {keyed + "var_files=*.tfvars", Files{".gitignore": "b.tfvars", "db/a.tfvars": "", "db/b.tfvars": ""}, "db/b.tfvars"},
	} {
		t.Run(name, func(t *testing.T) {
			c := NewCheckout(t, Files{"BUILD.bazel": Directive + layout.directive + "\n", "db/main.tf": StateAt("db") + `variable "stage" {}`})
			c.Write(layout.files)
			if findings := c.Sync(); !strings.Contains(findings, layout.finding) || layout.finding == "" && findings != "" {
				t.Errorf("want %q in: %s", layout.finding, findings)
			}
		})
	}
}

func TestSpareFileBesideADirective(t *testing.T) {
	c := Deployed(t, "envs=prod "+ByPath, InBucket, "db")
	c.Write(Files{"db/spare.tfvars": ""})
	c.Mentions(c.Sync(), "db/spare.tfvars", "tf:exclude")
	c.Write(Files{"db/BUILD.bazel": "# tf:exclude spare.tfvars\n" + c.Read("db/BUILD.bazel")})
	c.Mentions(c.Sync(), "!spare.tfvars")
}

func TestOnlyUnusedValuesAreReported(t *testing.T) {
	c := NewCheckout(t, Files{
		"db/main.tf": StateAt("db"), "db/half.tfvars": "", "db/BUILD.bazel": Directive + "var_files={env}.tfvars backend_files={env}.hcl\n",
		"app/main.tf": StateAt("app"), "v/my file.tfvars": "", "v/dev.tfbackend": "", "v/prod.tfbackend": "",
		"app/BUILD.bazel": LoadRules +
			`tf_root_module(name = "tf", module = ":app", env = {"TF_CLI_ARGS_plan": "-var-file='../v/my file.tfvars'"})`,
	})
	c.Mentions(c.Sync(), "no root uses: v/dev.tfbackend, v/prod.tfbackend\n")
}
