package buildgen

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tools/internal/format/provider"
)

func TestTranslate(t *testing.T) {
	for pattern, want := range map[string]string{
		"jobs/**/*.py":                    "app/jobs/**/*.py",
		"**/**":                           "app/**",
		"**.py":                           "app/*.py",
		"*.{yaml,yml}":                    "app/*.yaml app/*.yml",
		"{a,b/{c,d}}/x":                   "app/a/x app/b/c/x app/b/d/x",
		"{../lib,src}/*":                  "app/src/* lib/*",
		"[0-9][0-9]-?.sql":                "app/*-*.sql",
		"??/x":                            "app/*/x",
		`[^_]\{*(1).txt`:                  "app/*1*.txt",
		"x/" + strings.Repeat("{a,b}", 9): "app/x/**",
		"{../../outside,a}":               "app/a",
		"[invalid":                        "",
	} {
		if got := strings.Join(sorted(translate("app", pattern)), " "); got != want {
			t.Errorf("%s: got %q, want %q", pattern, got, want)
		}
	}
}

// outOfDate returns the BUILD files that a check would report.
func (c *checkout) outOfDate() (names []string) {
	w, err := Load(c.Context(), Options{Dir: c.dir, Tool: provider.Terraform, MirrorJSON: "third_party/providers.json", IsCheck: true})
	check(c.T, err)
	w.Read(nil)
	w.Targets(true)
	for _, change := range w.Generate() {
		names = append(names, change.Path)
	}
	return names
}

func (c *checkout) expectOutOfDate(want ...string) {
	c.Helper()
	if diff := cmp.Diff(want, c.outOfDate()); diff != "" {
		c.Errorf("out of date (-want +got):\n%s", diff)
	}
}

const uploads = `resource "terraform_data" "job" {
  for_each = fileset("../app", "jobs/**/*.py")
  input    = filemd5("../app/${each.value}")
}
`

func TestMatchesOfAFilesetNeedNoSync(t *testing.T) {
	c := newCheckout(t, files{
		"infra/main.tf": uploads + `output "o" { value = [fileset(path.module, "policies/*.json"), fileset("../absent", "*")] }`,
		"infra/run.sh":  "", "infra/policies/a.json": "",
		"app/jobs/a.py": "", "app/tests/test_a.py": "", "app/docs/BUILD.bazel": "",
		"app/jobs/nightly/main.tf": "", "app/jobs/nightly/b.py": "", "app/jobs/nightly/b.txt": "",
		"packer/main.tf": `output "o" { value = { source_dir = "../app/jobs/packed" } }`, "app/jobs/packed/c.py": "",
	})
	c.sync()
	c.expect(moduleKind, "infra", "data", "infra run.sh :tf_glob //:tf_glob.absent //:tf_glob.app //app/jobs/nightly:tf_glob")
	c.expect(globKind, "infra", "include", "tf_glob policies/*.json")
	c.expect(globKind, ".", "include", "tf_glob.absent absent/*", "tf_glob.app app/jobs/**/*.py",
		"tf_glob.app_jobs_packed app/jobs/packed/**/*.py")
	c.expect(moduleKind, "app/jobs/nightly", "data", "module b.txt :tf_glob")
	c.expect(globKind, "app/docs", "include")
	c.expect(groupKind, ".", "srcs")

	c.write(files{
		"app/jobs/d.py": "", "app/jobs/new/.e.py": "", "app/jobs/nightly/f.py": "", "app/jobs/packed/g.py": "", "absent/h": "",
		"app/tests/test_b.py": "", "app/jobs/empty/BUILD.bazel": "",
	})
	c.remove("app/jobs/a.py")
	c.remove("infra/policies")
	c.expectOutOfDate()

	c.write(files{"app/jobs/empty/i.py": ""}) // the glob of the enclosing package ends here
	c.expectOutOfDate("app/jobs/empty/BUILD.bazel", "infra/BUILD.bazel")

	c.write(files{"infra/main.tf": ""})
	c.sync()
	c.expect(moduleKind, "infra", "data", "infra run.sh")
	c.mentions(c.read("BUILD.bazel")+c.read("infra/BUILD.bazel")+c.read("app/jobs/nightly/BUILD.bazel"), "!"+globKind)
}

// These are the lists of commit 41c6c83.
func TestListOfAFileset(t *testing.T) {
	c := newCheckout(t, files{"infra/main.tf": "", "infra/own/a.json": "", "app/jobs/a.py": "", "app/tests/test_a.py": ""})
	c.sync()
	c.write(files{
		"infra/main.tf": uploads + `output "o" { value = [fileset(path.module, "own/*"), fileset("../absent", "*")] }`,
		"BUILD.bazel": c.read("BUILD.bazel") + `
filegroup(
    name = "tf_data.app",
    srcs = ["app/jobs/a.py", "app/tests/test_a.py"],
    visibility = ["//:__subpackages__"],
)`,
	})
	c.replace("infra/BUILD.bazel", `["own/a.json"]`, `["own/a.json", "//:tf_data.app"]`)
	c.expectOutOfDate()
	c.write(files{"app/jobs/b.py": ""})
	c.expectOutOfDate("BUILD.bazel")
	c.sync()
	c.expect(moduleKind, "infra", "data", "infra :tf_glob //:tf_glob.absent //:tf_glob.app")
	c.expect(groupKind, ".", "srcs")
}

func TestFilesetBesideHandWrittenData(t *testing.T) {
	for _, data := range []string{`glob(["own/*"]),`, `["own/a.json"],  # keep`, `FILES,`} {
		c := newCheckout(t, files{
			"infra/main.tf": `output "o" { value = fileset(path.module, "own/*") }`, "infra/own/a.json": "",
			"infra/BUILD.bazel": loadRules + "tf_module(\n    name = \"infra\",\n    data = " + data + "\n)\n",
		})
		c.sync()
		c.mentions(c.read("infra/BUILD.bazel"), data, "!"+globKind)
		if names := c.outOfDate(); slices.Contains(names, "infra/BUILD.bazel") {
			t.Errorf("%s: out of date after sync", data)
		}
	}
}
