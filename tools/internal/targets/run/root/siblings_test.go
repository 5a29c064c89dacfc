package root

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/support/git"
)

// pinnedRoot returns a rule for the module //live. Without a version, it lists no providers.
func pinnedRoot(name, version string) string {
	providers := ""
	if version != "" {
		providers = fmt.Sprintf(`, providers = ["hashicorp/random:%s"]`, version)
	}
	return fmt.Sprintf("tf_root_module(name = %q, module = \"//live\", workspace = %[1]q%s)\n", name, providers)
}

const comprehension = `[tf_root_module(name = name, module = "//live") for name in ["eu"]]`

func TestUpgradeAdvice(t *testing.T) {
	p := newProject(t, "terraform", "")
	expect := func(situation, flags string) {
		t.Helper()
		want := " bazel run //:providers_lock -- --upgrade" + flags + "\n"
		if message := p.stops(errUnsupported, "init", "-upgrade") + "\n"; !strings.HasSuffix(message, want) {
			t.Errorf("%s: want %q in\n%s", situation, want, message)
		}
	}
	runGit := func(args ...string) {
		_, err := git.Runner{Dir: p.checkout}.Run(t.Context(), args...)
		p.must(err)
	}
	runGit("init")
	expect("hand-written entries", "")
	p.mirror.MirrorJSON = "providers.json"
	expect("a root in a macro", " --root=//live:live")
	p.write("live/BUILD.bazel", pinnedRoot("prod", ""))
	expect("no pins", " --root=//live:live")
	p.write("live/BUILD.bazel", pinnedRoot("prod", "1.0.0")+pinnedRoot("dev", "1.0.0"))
	expect("pins", " --root=//live:prod")
	p.write(lockPath, lockBlock("registry.terraform.io/hashicorp/random", "1.0.0", "zh:0"))
	expect("an untracked lock file", " --root=//live:prod")
	runGit("add", lockPath)
	expect("a tracked lock file", " --root=//live:dev --root=//live:live --root=//live:prod")
	p.write("live/BUILD.bazel", pinnedRoot("prod", "1.0.0")+comprehension)
	expect("a tracked lock file and a comprehension", " --root=//live:live --root=//live:prod")
}

func TestGeneratedLockAgainstSiblings(t *testing.T) {
	p := withTerraform(t)
	p.useProviders("random")
	p.write("live/main.tf", pet)
	random := p.mirror.Packages[0]
	own := []string{"hashicorp/random:" + random.Version}
	other := []string{"hashicorp/random:0.0.1"}
	p.mirror.Needs = own
	p.mirror.Omitted = []string{random.Source + "/0.0.1"}
	for _, test := range []struct {
		situation, sameBuild, otherBuild string
		ofModule                         []string
		named                            string // beside the other version
	}{
		{situation: "equal versions", sameBuild: pinnedRoot("dev", random.Version), ofModule: own},
		{situation: "another module", otherBuild: strings.Replace(pinnedRoot("dev", "0.0.1"), "//live", ":other", 1), ofModule: own},
		{situation: "same package", sameBuild: pinnedRoot("dev", "0.0.1"), ofModule: own, named: "//live:dev"},
		{situation: "a package that is not read", otherBuild: pinnedRoot("dev", "0.0.1"), ofModule: own},
		{situation: "no pins", sameBuild: pinnedRoot("dev", ""), ofModule: other, named: "//live:dev"},
		{situation: "a pin that no root uses", ofModule: other},
		{situation: "computed pins", sameBuild: `tf_root_module(name = "dev", module = "//live", providers = PINS)`, ofModule: other},
		{situation: "in a comprehension", sameBuild: comprehension, ofModule: other, named: "live/BUILD.bazel"},
	} {
		p.write("live/BUILD.bazel", pinnedRoot("prod", random.Version)+test.sameBuild)
		p.write("other/BUILD.bazel", test.otherBuild)
		p.ModuleProviders = test.ofModule
		p.must(os.RemoveAll(lockPath))
		code, out, err := p.run("init")
		want := min(1, len(test.named))
		if code != 0 || err != nil || strings.Count(out, "0.0.1") != want || !strings.Contains(out, test.named) {
			t.Errorf("%s: exit code %d, %v; want %d warnings about %q in\n%s", test.situation, code, err, want, test.named, out)
		}
	}
	// The file is current now.
	p.want(0, "0.0.1", "plan")
	if _, out, _ := p.run("output"); strings.Contains(out, "0.0.1") {
		t.Errorf("a command that leaves the file alone warns:\n%s", out)
	}
}
