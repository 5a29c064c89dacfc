package e2e

import (
	"path/filepath"
	"strings"
	"testing"
)

// The notes' installation, on a machine without Go. The fixture plays github.com, and no Bazel registry has the rules.
func TestReleaseNotes(t *testing.T) {
	t.Parallel()
	requireFacts(t)
	p := newGuideRepository(t)
	r := release{snippets(t, string(readFile(t, moduleDir, "MODULE.bazel")), `(?m)^    version = "(.*)"`)[0]}
	rules := filepath.Join(p.scratch, "rules")
	commitCheckout(t, rules)
	notes := run(t, rules, nil, "go", "run", "./tools/release", "--tag="+r.tag(), "--repository="+releaseOwner, "--platforms="+hostPlatform())
	for _, name := range []string{r.sources(), "tfmirror-" + r.tag() + "-" + hostPlatform() + ".tar.gz"} {
		p.reg.Host("github.com").File("/"+releaseOwner+"/releases/download/"+r.tag()+"/"+name, readFile(t, rules, name))
	}

	p.setEnv("PATH=" + pathWithoutGo(t))
	p.write("live/dev/main.tf", required("~> 1.0")+"resource \"demo_pet\" \"pet\" { prefix = \"my\" }\n")
	p.must(p.ws.Commit(t.Context()))
	for _, name := range []string{"MODULE.bazel", "BUILD.bazel", ".gitignore"} {
		p.write(name, snippets(t, notes, "(?s)\n# "+name+"\n(.*?)```")[0])
	}
	p.must(p.ws.Append(".bazelrc", snippets(t, notes, "(?s)\n# .bazelrc\n(.*?)```")[0]))
	p.trustFixtureTerraform()
	p.paste(".", snippets(t, notes, `:\n\n((?:    .*\n)+)`)[0])

	if plan := p.paste("live/dev", lockedTerraform+"plan"); !strings.Contains(plan, "1 to add") {
		t.Errorf("want a plan with 1 to add:\n%s", plan)
	}
	p.lock(0, nil, "--check", "--base=HEAD")
	if got := p.pass("run", "@rules_tf_mirror//tools:tfmirror", "--", "--version").Stdout; got != "tfmirror version "+r.version+"\n" {
		t.Errorf("the helper is %q, want the prebuilt one", got)
	}
}
