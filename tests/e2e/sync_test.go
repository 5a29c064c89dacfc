package e2e

import (
	"archive/zip"
	"io/fs"
	"os"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
)

// A repository without BUILD files is adopted, and a root module can destroy the resources of a provider that it dropped.
func TestSync(t *testing.T) {
	t.Parallel()
	const sync = "@rules_tf_mirror//tf:sync"
	requires := func(version string) string {
		return "terraform {\n  required_providers {\n    demo = { source = \"acme/demo\", version = \"" + version + "\" }\n  }\n}\n"
	}
	p := newRunningProject(t, "terraform")
	if err := os.Remove(p.ws.Path("BUILD.bazel")); err != nil {
		t.Fatal(err)
	}
	p.write("other/main.tf", requires("~> 2.0"))
	p.write("pet/main.tf", requires("~> 1.0")+"resource \"demo_pet\" \"pet\" { prefix = file(\"${path.module}/../names/pet.txt\") }\n")
	p.write("names/pet.txt", "my")
	p.write("live/backend.tf", "terraform {\n  backend \"local\" {}\n}\n")
	p.write("live/main.tf", "module \"pet\" { source = \"../pet\" }\n")

	p.pass("run", sync)
	same(t, "tests", []string{"//live:live.fmt", "//live:live.validate"}, p.test("//live:all"))
	if fetched := p.external("demo_"); len(fetched) != 1 {
		t.Errorf("fetched %q, want one of the two versions", fetched)
	}
	p.checkSection("//pet:pet.validate")
	p.reg.Reset()
	p.pass("run", "--lockfile_mode=error", sync, "--", "--check")
	p.wantSilence()
	p.pass("run", "//live:tf", "--", "apply", "-auto-approve", "-no-color")

	p.write("live/main.tf", "")
	if err := os.RemoveAll(p.ws.Path("pet")); err != nil {
		t.Fatal(err)
	}
	p.pass("run", sync)
	p.lock(0, nil)
	if plan := p.pass("run", "//live:tf", "--", "plan", "-no-color").Stdout; !strings.Contains(plan, "1 to destroy") {
		t.Errorf("want 1 to destroy, got:\n%s", plan)
	}
	p.checkPins(requires(">= 1.0"))
}

// checkSection edits the top file, from which the test of a shared module has its versions.
func (p *project) checkSection(test string) {
	top := p.read("locked.tfversions")
	p.pass("test", test)
	p.write("locked.tfversions", top+"# a comment\n")
	if r := p.pass("test", test); !strings.Contains(r.Stdout+r.Stderr, "(cached)") {
		p.t.Errorf("the test has run again:\n%s%s", r.Stdout, r.Stderr)
	}
	p.write("locked.tfversions", top+"invalid\n")
	p.fail([]string{"locked.tfversions:"}, "test", "--test_output=errors", test)
	p.write("locked.tfversions", top)
}

// checkPins gives two roots of one module different versions. One is in a comprehension, and lists none itself.
func (p *project) checkPins(configuration string) {
	const sync = "@rules_tf_mirror//tf:sync"
	for _, version := range []string{"1.0.0", "1.1.0"} {
		files := registry.Files{"main.tf": "output \"v\" { value = \"net " + version + "\" }\n"}
		p.reg.Host(acmeHost).Module("acme/net/demo").Version(version, "").Archive(files.TarGz(), 0)
	}
	p.write("app/main.tf", configuration+callOf("net", netSource, "~> 1.0")+"output \"v\" { value = module.net.v }\n")
	p.write("app/BUILD.bazel", `load("@rules_tf_mirror//tf:defs.bzl", "tf_root_module")

tf_root_module(name = "dev", module = ":app", backend = {"local": {"path": "dev.tfstate"}})

[tf_root_module(name = name, module = ":app") for name in ["prod"]]
`)
	p.write("next/main.tf", p.read("app/main.tf"))
	p.write("BUILD.bazel", p.read("BUILD.bazel")+"\ntf_requirements_test(name = \"requirements_test\")\n")
	p.pass("run", sync)
	p.lock(0, nil, "--upgrade=acme/demo:1.0.0", "--upgrade="+netSource+":1.0.0", "--root=//app:app")

	// The extension starts with a conflict in providers.json, and sync resolves it.
	entries, facts := p.read("providers.json"), p.lockfile()
	p.write("providers.json", "<<<<<<< ours\n[]\n=======\n"+entries+">>>>>>> theirs\n")
	p.pass("run", sync)
	same(p.t, "files", []string{entries, facts}, []string{p.read("providers.json"), p.lockfile()})

	p.pass("test", "--lockfile_mode=error", "--test_output=errors", "//:requirements_test", "//app:app.validate")
	for root, want := range map[string][]string{"//app:prod": {"net 1.0.0", `"1.0.0"`}, "//app:dev": {"net 1.1.0", `"2.0.0"`}} {
		got := p.pass("run", root, "--", "plan", "-no-color", "-out=tfplan").Stdout + p.plannedLock("tfplan")
		if !strings.Contains(got, want[0]) || !strings.Contains(got, want[1]) {
			p.t.Errorf("%s: want %q, got:\n%s", root, want, got)
		}
	}
}

// plannedLock returns the dependency lock that a saved plan was made with.
func (p *project) plannedLock(name string) string {
	plan, err := zip.OpenReader(p.ws.Path(name))
	if err != nil {
		p.t.Fatal(err)
	}
	defer plan.Close()
	text, err := fs.ReadFile(plan, ".terraform.lock.hcl")
	if err != nil {
		p.t.Fatal(err)
	}
	return string(text)
}
