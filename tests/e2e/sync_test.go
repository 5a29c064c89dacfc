package e2e

import (
	"os"
	"strings"
	"testing"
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
	p.setAttribute(`mirror_json = "//:providers.json"`)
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
}
