package moduledata_test

import (
	"slices"
	"testing"

	"rules_tf_mirror/tools/internal/lock/buildtree"
	. "rules_tf_mirror/tools/internal/targets/sync/workspacetest"
)

const uploads = `resource "terraform_data" "job" {
  for_each = fileset("../app", "jobs/**/*.py")
  input    = filemd5("../app/${each.value}")
}
`

func TestMatchesOfAFilesetNeedNoSync(t *testing.T) {
	c := NewCheckout(t, Files{
		"infra/main.tf": uploads + `output "o" { value = [fileset(path.module, "policies/*.json"), fileset("../absent", "*")] }`,
		"infra/run.sh":  "", "infra/policies/a.json": "",
		"app/jobs/a.py": "", "app/tests/test_a.py": "", "app/docs/BUILD.bazel": "",
		"app/jobs/nightly/main.tf": "", "app/jobs/nightly/b.py": "", "app/jobs/nightly/b.txt": "",
		"packer/main.tf": `output "o" { value = { source_dir = "../app/jobs/packed" } }`, "app/jobs/packed/c.py": "",
	})
	c.Sync()
	c.Expect(buildtree.ModuleKind, "infra", "data", "infra run.sh :tf_glob //:tf_glob.absent //:tf_glob.app //app/jobs/nightly:tf_glob")
	c.Expect(buildtree.GlobKind, "infra", "include", "tf_glob policies/*.json")
	c.Expect(buildtree.GlobKind, ".", "include", "tf_glob.absent absent/*", "tf_glob.app app/jobs/**/*.py",
		"tf_glob.app_jobs_packed app/jobs/packed/**/*.py")
	c.Expect(buildtree.ModuleKind, "app/jobs/nightly", "data", "module b.txt :tf_glob")
	c.Expect(buildtree.GlobKind, "app/docs", "include")
	c.Expect(buildtree.GroupKind, ".", "srcs")

	c.Write(Files{
		"app/jobs/d.py": "", "app/jobs/new/.e.py": "", "app/jobs/nightly/f.py": "", "app/jobs/packed/g.py": "", "absent/h": "",
		"app/tests/test_b.py": "", "app/jobs/empty/BUILD.bazel": "",
	})
	c.Remove("app/jobs/a.py")
	c.Remove("infra/policies")
	c.ExpectOutOfDate()

	c.Write(Files{"app/jobs/empty/i.py": ""}) // the glob of the enclosing package ends here
	c.ExpectOutOfDate("app/jobs/empty/BUILD.bazel", "infra/BUILD.bazel")

	c.Write(Files{"infra/main.tf": ""})
	c.Sync()
	c.Expect(buildtree.ModuleKind, "infra", "data", "infra run.sh")
	c.Mentions(c.Read("BUILD.bazel")+c.Read("infra/BUILD.bazel")+c.Read("app/jobs/nightly/BUILD.bazel"), "!"+buildtree.GlobKind)
}

// These are the lists of format generation 5.
func TestListOfAFileset(t *testing.T) {
	c := NewCheckout(t, Files{"infra/main.tf": "", "infra/own/a.json": "", "app/jobs/a.py": "", "app/tests/test_a.py": ""})
	c.Sync()
	c.Write(Files{
		"infra/main.tf": uploads + `output "o" { value = [fileset(path.module, "own/*"), fileset("../absent", "*")] }`,
		"BUILD.bazel": c.Read("BUILD.bazel") + `
filegroup(
    name = "tf_data.app",
    srcs = ["app/jobs/a.py", "app/tests/test_a.py"],
    visibility = ["//:__subpackages__"],
)`,
	})
	c.Replace("infra/BUILD.bazel", `["own/a.json"]`, `["own/a.json", "//:tf_data.app"]`)
	c.ExpectOutOfDate()
	c.Write(Files{"app/jobs/b.py": ""})
	c.ExpectOutOfDate("BUILD.bazel")
	c.Sync()
	c.Expect(buildtree.ModuleKind, "infra", "data", "infra :tf_glob //:tf_glob.absent //:tf_glob.app")
	c.Expect(buildtree.GroupKind, ".", "srcs")
}

func TestFilesetBesideHandWrittenData(t *testing.T) {
	for _, data := range []string{`glob(["own/*"]),`, `["own/a.json"],  # keep`, `FILES,`} {
		c := NewCheckout(t, Files{
			"infra/main.tf": `output "o" { value = fileset(path.module, "own/*") }`, "infra/own/a.json": "",
			"infra/BUILD.bazel": LoadRules + "tf_module(\n    name = \"infra\",\n    data = " + data + "\n)\n",
		})
		c.Sync()
		c.Mentions(c.Read("infra/BUILD.bazel"), data, "!"+buildtree.GlobKind)
		if names := c.OutOfDate(); slices.Contains(names, "infra/BUILD.bazel") {
			t.Errorf("%s: out of date after sync", data)
		}
	}
}
