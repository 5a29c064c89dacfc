package e2e

import (
	"os"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
)

// usesOfTargets depends on each kind of target that sync does not write.
const usesOfTargets = `load("@rules_tf_mirror//tf:defs.bzl", "tf_module_archive", "tf_providers_install")

[alias(name = name, actual = "@tf_toolchains//:" + name, tags = ["manual"]) for name in [
    "bundle", "mirror", "mirror_tree", "terraform", "with_mirror", "with_mirror_on_demand",
]]

tf_providers_install(name = "install")

tf_module_archive(name = "archive", module = "//live", tags = ["manual"])

genrule(name = "helper", outs = ["version"], cmd = "$(location @rules_tf_mirror//tools:tfmirror) --version >$@",
        tags = ["manual"], tools = ["@rules_tf_mirror//tools:tfmirror"])
`

// A colleague has no Go, and an IDE that analyzes every target. Only building ours fails, and only until Go is installed.
func TestColleagueWithoutGo(t *testing.T) {
	t.Parallel()
	bazel := testtools.RequireBazel(t)
	requireFacts(t)
	p := newInstalledProject(t, bazel)
	p.publishLabel("1.0.0")
	p.write("live/calls.tf", callOf("label", "acme/label/demo", "~> 1.0"))
	p.pass("run", "//:sync")
	p.write("uses/BUILD.bazel", usesOfTargets)
	p.writeHello()
	p.must(p.ws.Commit(t.Context()))
	p.shutdown()

	colleague := p.newJob("colleague")
	colleague.setEnv("PATH=" + pathWithoutGo(t))
	analyzed := colleague.pass("cquery", "//...").Stdout
	for _, label := range []string{"//:providers_lock", "//:sync", "//:roots", "//live:tf", "//live:live.validate", "//uses:with_mirror"} {
		if !strings.Contains(analyzed, label+" (") {
			t.Errorf("cquery lacks %s:\n%s", label, analyzed)
		}
	}
	colleague.pass("query", "//...")
	colleague.pass("build", "//:all", "//hello:all", "//uses:all")

	commands := [][]string{
		{"run", "//:providers_lock", "--", "--check"},
		{"build", "//uses:helper"},
		{"test", "//live:live.validate"}, // It needs the remote module, which only the helper can unpack.
	}
	for _, command := range commands {
		colleague.fail([]string{"https://go.dev/dl/"}, command[0], command[1:]...)
	}
	run(t, colleague.ws.Dir, nil, "git", "diff", "--exit-code")

	colleague.setEnv("PATH=" + os.Getenv("PATH"))
	for _, command := range commands {
		colleague.pass(command[0], command[1:]...)
	}
}
