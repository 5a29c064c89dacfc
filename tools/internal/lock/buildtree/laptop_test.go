package buildtree_test

import (
	"path/filepath"
	"runtime"
	"testing"

	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/fsutil"
	. "rules_tf_mirror/tools/internal/targets/sync/workspacetest"
)

func TestFinderFilesAreNoData(t *testing.T) {
	c := NewCheckout(t, Files{
		"app/main.tf": `output "o" { value = [fileset("../shared", "*"), file("../shared/._named")] }`, "app/files/._tracked": "",
		"app/BUILD.bazel": LoadRules + `tf_module(name = "app", data = ["files/.DS_Store"])`, "shared/a.txt": "",
	})
	c.Commit()
	c.Write(Files{"app/files/.DS_Store": "", "app/files/._a.txt": "", "shared/.DS_Store": "", "shared/._named": ""})
	c.Sync()
	c.Expect(buildtree.ModuleKind, "app", "data", "app files/._tracked //:tf_data.shared_._named //:tf_glob.shared")
	c.Expect(buildtree.GroupKind, "", "srcs", "tf_data.shared_._named shared/._named")
}

func TestFinderFileIsNoEnvironment(t *testing.T) {
	c := NewCheckout(t, Files{
		"BUILD.bazel": "# tf:environments var_files={env}.tfvars backend_config=path={env}.tfstate\n",
		"app/main.tf": "terraform {\n  backend \"local\" {}\n}\n", "app/prod.tfvars": "", "app/._prod.tfvars": "",
	})
	c.Sync()
	c.Roots("app", "var_files", "prod prod.tfvars")
}

func TestDecomposedName(t *testing.T) {
	const composed, decomposed = "caf\u00e9", "cafe\u0301"
	c := NewCheckout(t, Files{"app/main.tf": "", "linux/main.tf": "", "linux/" + decomposed: ""})
	c.Commit()
	c.Write(Files{"app/" + decomposed + "/" + decomposed: ""})
	c.Sync()
	want := decomposed + "/" + decomposed
	if fsutil.Exists(filepath.Join(c.Dir, "app", composed)) {
		want = composed + "/" + composed
	}
	c.Expect(buildtree.ModuleKind, "app", "data", "app "+want)
	if runtime.GOOS != "darwin" { // where Git would have composed it
		c.Expect(buildtree.ModuleKind, "linux", "data", "linux "+decomposed)
	}
}

func TestSourceInOtherCase(t *testing.T) {
	c := NewCheckout(t, Files{
		"app/main.tf": `module "m" { source = "../Modules/name" }`, "modules/name/main.tf": "",
		"web/main.tf": `output "o" { value = file("Files/a.txt") }`, "web/files/a.txt": "",
	})
	c.Mentions(c.Sync(), "app/main.tf:1", "web/files/a.txt")
	if len(c.Last.Problems) != 1 {
		t.Fatalf("got the problems %q", c.Last.Problems)
	}
	if c.IgnoresCase() { // elsewhere terraform does not find the module either
		c.Mentions(c.Last.Problems[0], "modules/name")
	}
}

func TestScriptNamedBuild(t *testing.T) {
	const script = "#!/bin/sh\nzip -r lambda.zip src\n"
	c := NewCheckout(t, Files{
		"app/main.tf": `output "o" { value = filemd5("scripts/build") }`,
		"app/build":   script, "app/scripts/build": script, "tools/build": script,
	})
	c.Sync()
	for _, name := range []string{"app/build", "app/scripts/build", "tools/build"} {
		if c.Read(name) != script {
			t.Errorf("%s is now:\n%s", name, c.Read(name))
		}
	}
	if hasFile := c.Read("tools/BUILD.bazel") != ""; hasFile != c.IgnoresCase() {
		t.Errorf("tools/BUILD.bazel has %q", c.Read("tools/BUILD.bazel"))
	}
	if isHidden := c.Read(".bazelignore") == ".bazel-tf\n"; isHidden != c.IgnoresCase() {
		t.Errorf(".bazelignore has %q", c.Read(".bazelignore"))
	}
	if c.IgnoresCase() {
		c.Expect(buildtree.ModuleKind, "app", "data", "app build //app/scripts:tf_data.build")
	} else {
		c.Expect(buildtree.ModuleKind, "app", "data", "app build scripts/build")
	}
}
