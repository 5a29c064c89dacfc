package buildgen

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/bazelbuild/buildtools/build"
	"github.com/google/go-cmp/cmp"
	"github.com/rogpeppe/go-internal/txtar"

	"rules_tf_mirror/tools/internal/model/inventory"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

const (
	loadRules = `load("@rules_tf_mirror//tf:defs.bzl", "tf_module", "tf_root_module")` + "\n"
	directive = "# tf:environments "
	inferring = "# gazelle:tf_infer_order\n"
	partial   = "terraform {\n  backend \"s3\" {}\n}\n"
	tagged    = "terraform {\n  cloud {\n    organization = \"acme\"\n    workspaces { tags = [\"a\"] }\n  }\n}\n"
)

func stateAt(key string) string {
	return fmt.Sprintf("terraform {\n  backend \"gcs\" {\n    bucket = \"b\"\n    prefix = %q\n  }\n}\n", key)
}

// reads returns a reference to stateAt. The key is an expression.
func reads(name, key string, arguments ...string) string {
	return fmt.Sprintf("data \"terraform_remote_state\" %q {\n  backend = \"gcs\"\n  config = { bucket = \"b\", prefix = %s }\n%s\n}\n",
		name, key, strings.Join(arguments, "\n"))
}

type files map[string]string

// checkout is a workspace that is edited and synced repeatedly.
type checkout struct {
	*testing.T
	dir  string
	last *Workspace
}

func newCheckout(t *testing.T, initial files) *checkout {
	c := &checkout{T: t, dir: extract(t, []txtar.File{{Name: "MODULE.bazel"}}, "\n")}
	c.write(initial)
	return c
}

func (c *checkout) write(all files) {
	for name, text := range all {
		check(c.T, fsutil.Write(filepath.Join(c.dir, name), []byte(text), 0o644))
	}
}

func (c *checkout) read(name string) string {
	text, _ := os.ReadFile(filepath.Join(c.dir, name))
	return string(text)
}

func (c *checkout) replace(name, old, now string) {
	c.Helper()
	if !strings.Contains(c.read(name), old) {
		c.Fatalf("%s lacks %q:\n%s", name, old, c.read(name))
	}
	c.write(files{name: strings.Replace(c.read(name), old, now, 1)})
}

// sync takes values of --moved. It returns the warnings and errors, and checks that a second run would write nothing.
func (c *checkout) sync(moved ...string) string {
	c.Helper()
	var moves []inventory.Move
	for _, text := range moved {
		move, err := inventory.ParseMove(text)
		check(c.T, err)
		moves = append(moves, move)
	}
	c.last, _, _ = generateWorkspace(c.T, c.dir, moves...)
	written := c.read(inventory.FileName)
	if again, _ := generate(c.T, c.dir); again != "" {
		c.Errorf("the second run wrote:\n%s", again)
	}
	if diff := cmp.Diff(written, c.read(inventory.FileName)); diff != "" {
		c.Errorf("the second run changed the inventory:\n%s", diff)
	}
	return strings.Join(slices.Concat(c.last.Problems, c.last.Errors, c.last.Warnings), "\n")
}

// expect compares the rules of a kind in a package with lines of a name and the values of some attributes.
func (c *checkout) expect(kind, pkg, attributes string, want ...string) {
	c.Helper()
	f, err := build.ParseBuild("BUILD.bazel", []byte(c.read(pkg+"/BUILD.bazel")))
	check(c.T, err)
	var got []string
	for _, r := range f.Rules(kind) {
		words := []string{r.Name()}
		for attribute := range strings.FieldsSeq(attributes) {
			if r.Attr(attribute) == nil {
				continue
			}
			build.Walk(r.Attr(attribute), func(e build.Expr, _ []build.Expr) {
				if text, ok := e.(*build.StringExpr); ok {
					words = append(words, text.Value)
				}
			})
		}
		got = append(got, strings.Join(words, " "))
	}
	if diff := cmp.Diff(want, got); diff != "" {
		c.Errorf("%s of //%s (-want +got):\n%s", attributes, pkg, diff)
	}
}

func (c *checkout) roots(pkg, attributes string, want ...string) {
	c.Helper()
	c.expect(rootKind, pkg, attributes, want...)
}

// mentions checks that a text has words, and lacks those that begin with "!".
func (c *checkout) mentions(text string, words ...string) {
	c.Helper()
	for _, word := range words {
		if word, isAbsent := strings.CutPrefix(word, "!"); strings.Contains(text, word) == isAbsent {
			c.Errorf("%q: absent is not %t in:\n%s", word, isAbsent, text)
		}
	}
}

func TestEnvironmentLayouts(t *testing.T) {
	for name, layout := range map[string]struct {
		directives string // in the top-level BUILD file
		files      files
		want       []string // of //db
		findings   []string
	}{
		"account in the name": {
			"backend_files={env}.*.s3.tfbackend",
			files{"db/dev.1.s3.tfbackend": `prefix = "dev"`, "db/two.1.s3.tfbackend": "", "db/two.2.s3.tfbackend": ""},
			[]string{"dev dev.1.s3.tfbackend"}, []string{"two.2.s3.tfbackend"},
		},
		"fixed and auto-loaded files are no environments": {
			"var_files=common.tfvars var_files={env}.tfvars var_files={env}.more.tfvars? workspace={env}",
			files{"db/common.tfvars": "", "db/terraform.tfvars": "", "db/dev.tfvars": "", "db/prod.tfvars": "", "db/prod.more.tfvars": ""},
			[]string{"dev common.tfvars dev.tfvars dev", "prod common.tfvars prod.tfvars prod.more.tfvars prod"}, []string{"!incomplete"},
		},
		"a shared file alone": {
			"var_files=../{env}.tfvars workspace={env}", files{"dev.tfvars": ""}, []string{"tf"}, []string{"db"},
		},
		"a directory per environment": {
			"var_files={env}/terraform.tfvars workspace={env}", files{"db/dev/terraform.tfvars": ""},
			[]string{"dev_root dev/terraform.tfvars dev"}, nil,
		},
		"one name begins with another": {
			"var_files=//{dir}-{env}.tfvars workspace={env}", files{"db-dev.tfvars": "", "db-old-dev.tfvars": "", "db-old/main.tf": stateAt("o")},
			[]string{"dev //:db-dev.tfvars dev"}, nil,
		},
		"several directives": {
			"envs=dev,prod backend_config=prefix={path}/{env}\n" + directive + "envs=prod workspace=live\n" +
				directive + "envs=prod name={env}-eu workspace=eu",
			nil, []string{"dev prefix db/dev", "prod live", "prod-eu eu"}, nil,
		},
		"a nearer directive": {
			"envs=dev workspace={env}", files{"db/BUILD.bazel": directive + "envs=prod workspace={dir}-{env}"}, []string{"prod db-prod"}, nil,
		},
		"an empty directive": {"envs=dev workspace={env}", files{"db/BUILD.bazel": directive}, []string{"tf"}, nil},
		"a listed environment lacks its file": {
			"envs=dev,prod var_files={env}.tfvars workspace={env}", files{"db/dev.tfvars": ""},
			[]string{"dev dev.tfvars dev"}, []string{"db/prod.tfvars"},
		},
		"an ignored file": {
			"var_files={env}.tfvars workspace={env}", files{".gitignore": "mine.tfvars", "db/mine.tfvars": "", "db/dev.tfvars": ""},
			[]string{"dev dev.tfvars dev"}, nil,
		},
		"one state": {"var_files={env}.tfvars", files{"db/a.tfvars": "", "db/b.tfvars": ""}, nil, []string{"//db:a and //db:b"}},
		"one state in copied files": {
			"backend_files={env}.hcl", files{"db/a.hcl": `prefix = "a"`, "db/b.hcl": `prefix = "/a/"`, "db/c.hcl": `prefix = "c"`},
			[]string{"c c.hcl"}, []string{"//db:a and //db:b"},
		},
		"one state in two modules": {
			"envs=dev backend_config=prefix={env}", files{"web/main.tf": stateAt("web")}, nil, []string{"//db:dev and //web:dev"},
		},
		"a file that is named and matched": {
			"var_files={env}/z.tfvars var_files={env}/*.tfvars var_files={env}/a.tfvars name=x workspace={env}",
			files{"db/dev/a.tfvars": "", "db/dev/m.tfvars": "", "db/dev/z.tfvars": ""},
			[]string{"x dev/z.tfvars dev/m.tfvars dev/a.tfvars dev"}, nil,
		},
		"a list as a value":   {`envs=dev tfvars=zones=["a"]`, nil, nil, []string{"variable or backend file"}},
		"a mistyped key":      {"var_file={env}.tfvars", files{"db/dev.tfvars": ""}, nil, []string{"var_file:"}},
		"a mistyped variable": {"envs=dev workspace={env} tfvars=stgae={env}", nil, []string{"dev dev"}, []string{"stgae"}},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCheckout(t, files{"BUILD.bazel": directive + layout.directives + "\n", "db/main.tf": stateAt("db")})
			c.write(layout.files)
			c.mentions(c.sync(), layout.findings...)
			c.roots("db", "var_files backend_files backend_config tfvars workspace", layout.want...)
		})
	}
}

func TestEnvironmentsOverTime(t *testing.T) {
	const attributes = "var_files tfvars workspace tags"
	c := newCheckout(t, files{"db/main.tf": stateAt("db") + `variable "stage" {}`, "values/dev.tfvars": "", "values/prod.tfvars": ""})
	c.mentions(c.sync(), "values/dev.tfvars, values/prod.tfvars")
	c.commit()

	c.write(files{"db/BUILD.bazel": directive + "var_files=../values/{env}.tfvars workspace={env}\n\n" + c.read("db/BUILD.bazel")})
	c.sync()
	c.roots("db", attributes, "tf", "dev //:values/dev.tfvars dev dev", "prod //:values/prod.tfvars prod prod")
	if !slices.Equal(c.last.Replaced, []string{"//db:tf"}) {
		t.Errorf("replaced: %q", c.last.Replaced)
	}

	c.replace("db/BUILD.bazel", "tf_root_module(\n", "# keep\ntf_root_module(\n")
	c.replace("db/BUILD.bazel", `tags = ["prod"],`, `tags = ["manual", "prod"], tfvars = {"stage": "live"},`)
	c.replace("db/BUILD.bazel", `["//:values/dev.tfvars"]`, "[\n\"first.tfvars\",  # keep\n\"//:values/dev.tfvars\",\n]")
	c.write(files{"db/first.tfvars": ""})
	before := c.read("db/BUILD.bazel")
	if findings := c.sync(); findings != "" || len(c.last.Replaced) > 0 || c.read("db/BUILD.bazel") != before {
		t.Errorf("hand-written values: %s\n%s", findings, c.read("db/BUILD.bazel"))
	}

	c.replace("db/BUILD.bazel", "\"first.tfvars\",  # keep\n", "")
	c.replace("db/BUILD.bazel", "workspace={env}", "backend_config=prefix={env}")
	c.write(files{"values/BUILD.bazel": ""})
	c.mentions(c.sync(), "//db:prod: workspace")
	c.roots("db", attributes+" backend_config",
		"tf", "dev //values:dev.tfvars dev prefix dev", "prod //values:prod.tfvars stage live manual prod prefix prod")
	c.mentions(c.read("BUILD.bazel"), "!.tfvars")
	c.mentions(c.read("values/BUILD.bazel"), "dev.tfvars", "prod.tfvars")

	// Neither a lost file nor a lost key may leave a root with other values or another state.
	before = c.read("db/BUILD.bazel")
	c.replace("db/BUILD.bazel", " backend_config=prefix={env}", "")
	c.mentions(c.sync(), "//db:dev and //db:prod")
	c.roots("db", "backend_config", "tf", "dev prefix dev", "prod prefix prod")
	c.write(files{"db/BUILD.bazel": before})
	check(t, os.Remove(filepath.Join(c.dir, "values/prod.tfvars")))
	c.mentions(c.sync(), "//db:prod")
	c.roots("db", "var_files", "tf", "dev //values:dev.tfvars", "prod //values:prod.tfvars")
}

func TestHandWrittenEnvironment(t *testing.T) {
	c := newCheckout(t, files{"db/main.tf": stateAt("db"), "db/BUILD.bazel": loadRules + directive + "envs=dev,prod,qa workspace={env}\n" +
		`tf_module(name = "db", version = "1.9.5")
tf_root_module(name = "prod", module = ":db", workspace = "live")
tf_root_module(name = "test", module = ":db", env = {"TF_WORKSPACE": "qa"})`})
	c.mentions(c.sync(), "//db:prod", "//db:test and //db:qa")
	c.roots("db", "workspace version", "prod live", "test", "dev dev 1.9.5")
}
