package buildgen

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/model/deployment"
)

const (
	readsWorkspace = `output "o" { value = terraform.workspace }`
	localState     = "terraform {\n  backend \"local\" {}\n}\n"
)

// A directive is printed only if the files determine it, and then it gives the environments. Otherwise a note names the files.
func TestSuggestions(t *testing.T) {
	const both = directive + "var_files={env}.tfvars backend_files={env}.s3.tfbackend"
	for name, layout := range map[string]struct {
		files        files
		isDetermined bool
	}{
		"nothing else":           {nil, true},
		"a pipeline":             {files{".github/workflows/a.yml": "run: terraform workspace select a"}, true},
		"another's ignored file": {files{".gitignore": "keys.tfvars", "web/main.tf": stateAt("web"), "web/keys.tfvars": ""}, true},
		"terraform.workspace":    {files{"db/more.tf": readsWorkspace}, false},
		"an ignored file":        {files{".gitignore": "keys.tfvars", "db/keys.tfvars": ""}, false},
		"a shared file":          {files{"values/common.tfvars": ""}, false},
		"a file of a root above": {files{"main.tf": stateAt("top"), "common.tfvars": ""}, false},
		"an oversized file":      {files{"db/prod.tfvars": strings.Repeat("#", 9<<20)}, false},
		"no bucket":              {files{"db/dev.s3.tfbackend": `key = "dev"`}, false},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCheckout(t, files{
				"db/main.tf": partial, "db/dev.tfvars": "", "db/prod.tfvars": "",
				"db/dev.s3.tfbackend": "bucket = \"b\"\nkey = \"dev\"", "db/prod.s3.tfbackend": "bucket = \"b\"\nkey = \"prod\"",
			})
			c.write(layout.files)
			findings := c.sync()
			if len(c.last.Warnings) != 1 || strings.HasSuffix(findings, both) != layout.isDetermined {
				t.Fatal(findings)
			}
			if !layout.isDetermined {
				c.mentions(findings, "db/prod.tfvars", "docs/guides/environments.md", "!var_files=")
			}
			c.write(files{"BUILD.bazel": directive + "\n"})
			if findings := c.sync(); findings != "" {
				t.Errorf("with an empty directive: %s", findings)
			}
			if layout.isDetermined {
				c.write(files{"BUILD.bazel": both + "\n"})
				c.sync()
				c.roots("db", "", "dev", "prod")
			}
		})
	}
}

func TestOneNoteForAllModules(t *testing.T) {
	c := newCheckout(t, files{"spaces/main.tf": stateAt("spaces") + readsWorkspace, "values/prod.tfvars": ""})
	for _, name := range strings.Fields("a b c d e f g h") {
		c.write(files{name + "/main.tf": partial, name + "/" + name + "-dev.tfvars": ""})
	}
	c.mentions(c.sync(), "a/a-dev.tfvars", "6 more", "a, b, c and 5 more", "spaces", "!h/h-dev.tfvars")
	if len(c.last.Warnings) != 1 {
		t.Errorf("warnings: %q", c.last.Warnings)
	}
	c.mentions(c.warnings(Options{Unabridged: true}), "h/h-dev.tfvars", "values/prod.tfvars")
}

func TestDoubtfulEnvironments(t *testing.T) {
	const keyed = "envs=dev backend_config=prefix={env} "
	for name, layout := range map[string]struct {
		directive string
		files     files
		finding   string // empty for none
	}{
		"no workspace":      {keyed, files{"db/o.tf": readsWorkspace}, "terraform.workspace"},
		"default workspace": {keyed + "workspace=default", files{"db/o.tf": readsWorkspace}, ""},
		"overridden":        {keyed + "var_files=a.tfvars tfvars=stage={env}", files{"db/a.tfvars": `stage = "d"`}, "db/a.tfvars"},
		"auto-loaded":       {keyed + "tfvars=stage={env}", files{"db/a.auto.tfvars": `stage = "d"`}, "db/a.auto.tfvars"},
		"the same value":    {keyed + "var_files=a.tfvars tfvars=stage=1", files{"db/a.tfvars": `stage = 1`}, ""},
		"oversized":         {keyed + "var_files=a.tfvars", files{"db/a.tfvars": strings.Repeat("#", 9<<20)}, "8 MiB"},
		"oversized, loaded": {keyed, files{"db/terraform.tfvars": strings.Repeat("#", 9<<20)}, "8 MiB"},
		"optional, absent":  {keyed + "var_files=a.tfvars?", nil, ""},
		"optional, ignored": {keyed + "var_files=../v/a.tfvars?", files{".gitignore": "v/", "v/a.tfvars": ""}, "v/a.tfvars"},
		"matched, ignored":  {keyed + "var_files=*.tfvars", files{".gitignore": "b.tfvars", "db/a.tfvars": "", "db/b.tfvars": ""}, "db/b.tfvars"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCheckout(t, files{"BUILD.bazel": directive + layout.directive + "\n", "db/main.tf": stateAt("db") + `variable "stage" {}`})
			c.write(layout.files)
			if findings := c.sync(); !strings.Contains(findings, layout.finding) || layout.finding == "" && findings != "" {
				t.Errorf("want %q in: %s", layout.finding, findings)
			}
		})
	}
}

func TestReplacedRootIsRemoved(t *testing.T) {
	const random = `resource "random_id" "a" {}`
	edit := func(old, now string) func(*checkout) {
		return func(c *checkout) { c.replace("db/BUILD.bazel", old, now) }
	}
	write := func(more files) func(*checkout) { return func(c *checkout) { c.write(more) } }
	for name, step := range map[string]struct {
		run   func(*checkout)
		stays bool
	}{
		"untouched":            {write(nil), false},
		"a state taken over":   {write(files{"db/terraform.tfstate.d/prod/terraform.tfstate": "{}"}), false},
		"a provider to retain": {edit("module = \":db\",\n    providers = [", `module = ":db", providers = ["hashicorp/null:3.2.0", `), false},
		"a directive above":    {edit("tf_root_module(\n", directive+"envs=prod workspace={env}\ntf_root_module(\n"), false},
		"a comment above":      {edit("tf_root_module(\n", "# mine\ntf_root_module(\n"), true},
		"committed":            {(*checkout).commit, true},
		"an attribute":         {edit(`module = ":db",`, `module = ":db", tags = ["a"],`), true},
		"a comment":            {edit(`module = ":db",`, `module = ":db",  # mine`), true},
		"a local state":        {write(files{"db/terraform.tfstate": "{}"}), true},
		"another workspace":    {write(files{"db/terraform.tfstate.d/old/terraform.tfstate": "{}"}), true},
		"initialized":          {write(files{deployment.BackendRecord("//db:tf"): "{}"}), true},
		"referred to":          {write(files{"x/BUILD.bazel": `alias(name = "a", actual = "//db:tf")`}), true},
		"in a macro":           {write(files{"a.bzl": `ROOTS = ["//db:tf"]`}), true},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCheckout(t, files{"db/main.tf": localState + random})
			c.commit()
			c.sync()
			step.run(c)
			c.write(files{"BUILD.bazel": directive + "envs=prod workspace={env}\n"})
			c.sync()
			if step.stays {
				c.roots("db", "", "tf", "prod")
			} else {
				c.roots("db", "", "prod")
				c.mentions(c.read("db/BUILD.bazel"), "hashicorp/random:3.6.0")
			}
			if slices.Contains(c.last.Replaced, "//db:tf") != step.stays || slices.Contains(c.last.Removed, "//db:tf") == step.stays {
				t.Errorf("replaced: %q, removed: %q", c.last.Replaced, c.last.Removed)
			}
		})
	}
}

func TestRemovedRootNamesItsState(t *testing.T) {
	for settings, want := range map[string]string{"backend_config=prefix={env}": "b/live/default.tfstate", "workspace=default": "!b/live"} {
		c := newCheckout(t, files{"db/main.tf": stateAt("live")})
		c.sync()
		c.write(files{"BUILD.bazel": directive + "envs=dev " + settings + "\n"})
		c.mentions(c.sync(), want)
		c.roots("db", "", "dev")
	}
}

func TestRemovedRootsPassOnTheirOrder(t *testing.T) {
	c := newCheckout(t, files{
		"BUILD.bazel": inferring, "net/main.tf": stateAt("net"), "app/main.tf": stateAt("app") + reads("net", `"net"`),
	})
	c.sync()
	c.write(files{"BUILD.bazel": directive + "envs=prod workspace=default\n"})
	c.sync()
	c.roots("net", "", "prod")
	c.roots("app", "after", "prod //net:prod")
}

func TestMisspelledDirectiveChangesNothing(t *testing.T) {
	c := newCheckout(t, files{
		"BUILD.bazel": "# tf:checks //:outer\n", "live/BUILD.bazel": "# tf:checks //:inner\n" + directive + "envs=dev workspace={env}\n",
		"live/db/main.tf": stateAt("db"),
	})
	c.sync()
	before := c.read("live/db/BUILD.bazel")
	c.write(files{
		"live/BUILD.bazel": "# tf:check //:inner\n# gazelle:tf_enviroments envs=dev workspace={env}\n", "live/web/main.tf": stateAt("w"),
	})
	c.mentions(c.sync(), "live/BUILD.bazel:1", "live/BUILD.bazel:2", "tf_environments")
	if len(c.last.Errors) != 2 || len(c.last.Warnings) > 0 || c.read("live/db/BUILD.bazel") != before {
		t.Errorf("errors: %q\nwarnings: %q\n%s", c.last.Errors, c.last.Warnings, c.read("live/db/BUILD.bazel"))
	}
	c.roots("live/web", "")
}

func TestNoBreakSpace(t *testing.T) {
	c := newCheckout(t, files{
		"BUILD.bazel": "#\u00a0tf:environments envs=dev workspace={env}\n", "db/main.tf": stateAt("db"), "web/main.tf": "",
	})
	c.mentions(c.sync(), "BUILD.bazel:1", "U+00A0")
	c.roots("db", "")
	c.write(files{"BUILD.bazel": "# tf:environments\u00a0envs=dev\u00a0workspace={env}\n# tf:root\u00a0web\n# tf:infer_order\u00a0\n"})
	if findings := c.sync(); findings != "" {
		t.Error(findings)
	}
	c.roots("db", "workspace", "dev dev")
	c.roots("web", "workspace", "dev dev")
}

func TestExternalStates(t *testing.T) {
	c := newCheckout(t, files{"BUILD.bazel": inferring, "net/main.tf": stateAt("net"), "zoo/main.tf": stateAt("zoo") + reads("a", `"nett"`)})
	for _, name := range strings.Fields("a b c d e f g h") {
		c.write(files{name + "/main.tf": stateAt(name) + reads("a", `"far/away"`) + reads("b", `"net"`)})
	}
	c.mentions(c.sync(), "b/far/away/default.tfstate", "b/nett/default.tfstate", "//zoo:tf", "!//h:tf")
	c.mentions(c.warnings(Options{Unabridged: true}), "//h:tf")
	c.write(files{"BUILD.bazel": inferring + "# tf:external_state b/far/*/default.tfstate\n# tf:external_state b/net/default.tfstate\n"})
	c.mentions(c.sync(), "!far/away", "b/nett/default.tfstate")
	c.roots("a", "after", "tf //net:tf")
}

// warnings returns those of a run with other options, which writes nothing.
func (c *checkout) warnings(o Options) string {
	o.Dir = c.dir
	o.Tool = cmp.Or(o.Tool, provider.Terraform)
	w, err := Load(c.Context(), o)
	check(c.T, err)
	w.Read(nil)
	w.Targets(true)
	w.Generate()
	return strings.Join(w.Warnings, "\n")
}

func TestSpareFileBesideADirective(t *testing.T) {
	c := deployed(t, "envs=prod "+byPath, inBucket, "db")
	c.write(files{"db/spare.tfvars": ""})
	c.mentions(c.sync(), "db/spare.tfvars", "tf:exclude")
	c.write(files{"db/BUILD.bazel": "# tf:exclude spare.tfvars\n" + c.read("db/BUILD.bazel")})
	c.mentions(c.sync(), "!spare.tfvars")
}

func TestNewLabelOfAFileNeedsNoReview(t *testing.T) {
	c := newCheckout(t, files{
		"BUILD.bazel": directive + "var_files=values/{env}.tfvars backend_config=key={env}\n",
		"db/main.tf":  inBucket + managing("db"), "db/values/prod.tfvars": "",
	})
	c.sync()
	c.write(files{"db/values/BUILD.bazel": ""})
	c.mentions(c.sync(), "!var_files")
	c.roots("db", "var_files", "prod //db/values:prod.tfvars")
}
