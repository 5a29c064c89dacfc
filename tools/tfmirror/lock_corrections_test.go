package main

import (
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
)

func TestRefusedSpellingEndsWithTheCorrectedCommand(t *testing.T) {
	w := newSerialTeam(t)
	w.requirements = []string{"..."}
	w.publish("widget", "1.0.0")
	for dir, name := range map[string]string{"dev/app": "acme/vpc/aws", "dev/db": "acme/vpc/aws", "prod/app": "other/vpc/aws"} {
		w.reg.Host(host).Module(name).Version("1.0.0", "").Archive(registry.Files{"main.tf": "# " + name}.TarGz(), 0)
		w.write("live/"+dir+"/main.tf", needs("widget", "~> 1.0")+moduletest.Call("net", host+"/"+name, "~> 1.0")+localBackend)
	}
	w.lockAndCommit()
	head := strings.TrimSpace(w.git("rev-parse", "HEAD"))
	w.git("update-ref", "refs/remotes/origin/main", head)
	w.git("tag", head[:8], strings.TrimSpace(w.git("commit-tree", "-m", "decoy", "HEAD^{tree}")))
	t.Chdir(w.path("live/dev/app"))

	works := map[string]bool{}
	for _, c := range [][2]string{
		{"--upgrade widget --dry-run", "--upgrade=widget --dry-run"},
		{"--upgrade ..", "--upgrade --root=.."},
		{"--table //live/dev //live/prod", "--table --root=//live/dev --root=//live/prod"},
		{"--prune ..", "--prune --root=../..."},
		{"--prune ../db", "--prune --root=../db"},
		{"--check --base HEAD...origin/main", "--check --base=origin/main"},
		{"--check full", "--check=full"},
		{"--check origin/main", "--check --base=origin/main"},
		{"--check --base main", "--check --base=origin/main"},
		{"--check --base origin/main...HEAD", "--check --base=origin/main"},
		{"--check --base " + head[:8], "--check --base=" + head},
		{"--upgrade --root=live/dev", "--upgrade --root=//live/dev"},
		{"--upgrade --root=. --root=../db,live/prod/app", "--upgrade --root=. --root=../db --root=//live/prod/app"},
		{"--upgrade=net --root=//live/prod", "--upgrade=" + host + "/other/vpc/aws --root=//live/prod"},
		{"--upgrade=module.net --root=//live/prod", "--upgrade=" + host + "/other/vpc/aws --root=//live/prod"},
		{"--upgrade=module.absent", "--tree"},
		{"--rollback", "--upgrade=SOURCE:OLDER_VERSION --root=//DIRECTORY/..."},
		{"--upgrade https://me:SECRET@" + host + "/VERSION.zip", "--upgrade=https://" + host + "/VERSION.zip"},
	} {
		typed, want := c[0], c[1]
		out := w.lock(codeInput, strings.Fields(typed)...)
		if !strings.HasSuffix(strings.TrimSpace(out), " -- "+want) || strings.Contains(out, "SECRET") {
			t.Errorf("%s: got\n%s\nwant %s", typed, out, want)
		}
		if !works[want] && !strings.Contains(want, "VERSION") {
			w.lock(0, strings.Fields(want)...)
			works[want] = true
		}
	}

	// A directory with its own versions is never widened, also if it is typed from the top.
	w.expectMentions(w.lock(codeInput, "--prune", "live/prod/app"), map[string]int{"--root=live/prod/app": 1, "/...": 0})

	for name, source := range map[string]string{"widget": sourceNamed("widget"), "vpc": host + "/other/vpc/aws"} {
		w.excluded = []string{name + ":1.2.0"}
		w.expectMentions(w.lock(codeInput), map[string]int{`"` + source + `:1.2.0"`: 1})
	}
}
