package buildgen

import (
	"path/filepath"
	"runtime"
	"testing"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

// ignoresCase reports whether the checkout is on a disk like that of a Mac.
func (c *checkout) ignoresCase() bool { return fsutil.Exists(filepath.Join(c.dir, "module.BAZEL")) }

func TestFinderFilesAreNoData(t *testing.T) {
	c := newCheckout(t, files{
		"app/main.tf": `output "o" { value = [fileset("../shared", "*"), file("../shared/._named")] }`, "app/files/._tracked": "",
		"app/BUILD.bazel": loadRules + `tf_module(name = "app", data = ["files/.DS_Store"])`, "shared/a.txt": "",
	})
	c.commit()
	c.write(files{"app/files/.DS_Store": "", "app/files/._a.txt": "", "shared/.DS_Store": "", "shared/._named": ""})
	c.sync()
	c.expect(moduleKind, "app", "data", "app files/._tracked //:tf_data.shared_._named //:tf_glob.shared")
	c.expect(groupKind, "", "srcs", "tf_data.shared_._named shared/._named")
}

func TestFinderFileIsNoEnvironment(t *testing.T) {
	c := newCheckout(t, files{
		"BUILD.bazel": "# tf:environments var_files={env}.tfvars backend_config=path={env}.tfstate\n",
		"app/main.tf": "terraform {\n  backend \"local\" {}\n}\n", "app/prod.tfvars": "", "app/._prod.tfvars": "",
	})
	c.sync()
	c.roots("app", "var_files", "prod prod.tfvars")
}

func TestDecomposedName(t *testing.T) {
	const composed, decomposed = "caf\u00e9", "cafe\u0301"
	c := newCheckout(t, files{"app/main.tf": "", "linux/main.tf": "", "linux/" + decomposed: ""})
	c.commit()
	c.write(files{"app/" + decomposed + "/" + decomposed: ""})
	c.sync()
	want := decomposed + "/" + decomposed
	if fsutil.Exists(filepath.Join(c.dir, "app", composed)) {
		want = composed + "/" + composed
	}
	c.expect(moduleKind, "app", "data", "app "+want)
	if runtime.GOOS != "darwin" { // where Git would have composed it
		c.expect(moduleKind, "linux", "data", "linux "+decomposed)
	}
}

func TestSourceInOtherCase(t *testing.T) {
	c := newCheckout(t, files{
		"app/main.tf": `module "m" { source = "../Modules/name" }`, "modules/name/main.tf": "",
		"web/main.tf": `output "o" { value = file("Files/a.txt") }`, "web/files/a.txt": "",
	})
	c.mentions(c.sync(), "app/main.tf:1", "web/files/a.txt")
	if len(c.last.Problems) != 1 {
		t.Fatalf("got the problems %q", c.last.Problems)
	}
	if c.ignoresCase() { // elsewhere terraform does not find the module either
		c.mentions(c.last.Problems[0], "modules/name")
	}
}

func TestScriptNamedBuild(t *testing.T) {
	const script = "#!/bin/sh\nzip -r lambda.zip src\n"
	c := newCheckout(t, files{
		"app/main.tf": `output "o" { value = filemd5("scripts/build") }`,
		"app/build":   script, "app/scripts/build": script, "tools/build": script,
	})
	c.sync()
	for _, name := range []string{"app/build", "app/scripts/build", "tools/build"} {
		if c.read(name) != script {
			t.Errorf("%s is now:\n%s", name, c.read(name))
		}
	}
	if hasFile := c.read("tools/BUILD.bazel") != ""; hasFile != c.ignoresCase() {
		t.Errorf("tools/BUILD.bazel has %q", c.read("tools/BUILD.bazel"))
	}
	if isHidden := c.read(".bazelignore") == ".bazel-tf\n"; isHidden != c.ignoresCase() {
		t.Errorf(".bazelignore has %q", c.read(".bazelignore"))
	}
	if c.ignoresCase() {
		c.expect(moduleKind, "app", "data", "app build //app/scripts:tf_data.build")
	} else {
		c.expect(moduleKind, "app", "data", "app build scripts/build")
	}
}
