package main

import (
	"os"
	"strings"
	"testing"
)

const submoduleAdvice = "git submodule update"

func moduleBlock(source string) string    { return "module \"m\" {\n  source = \"" + source + "\"\n}\n" }
func terraformBlock(source string) string { return "terraform {\n  source = \"" + source + "\"\n}\n" }

func TestSizeOfBazelignore(t *testing.T) {
	w := newPatternTeam(t)
	w.root("live", "widget", "~> 1.0")
	largest := strings.Repeat("#"+strings.Repeat(" ", 1022)+"\n", 8<<10)
	w.write(".bazelignore", largest+"\n")
	w.expectMentions(w.lock(codeInput), map[string]int{".bazelignore": 1, "8 MiB": 1})
	w.write(".bazelignore", largest)
	w.lock(0)
}

func TestHiddenDirectories(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ file, text, cause string }{
		"bazelignore": {".bazelignore", "infra/\r\n", ".bazelignore"},
		"repo":        {"REPO.bazel", `ignore_directories(["**/infra"])`, "ignore_directories"},
		"gazelle":     {"BUILD.bazel", "# gazelle:exclude infra\n", "gazelle:exclude"},
		"own BUILD":   {"infra/BUILD.bazel", "# gazelle:exclude .\n", "gazelle:exclude"},
		"files":       {"BUILD.bazel", "# gazelle:exclude infra/**/*.{tf,hcl}\n", "gazelle:exclude"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newPatternTeam(t)
			w.publish("gadget", "1.0.0")
			w.write("BUILD.bazel", "# tf:exclude infra/old\n# tf:fixture infra/fixture\n"+patternRule)
			w.write(c.file, c.text+w.read(c.file))
			w.root("live", "widget", "~> 1.0")
			w.root("infra/prod", "widget", "~> 2.0")
			w.write("infra/unit/terragrunt.hcl", terraformBlock("../old/called"))
			w.write("infra/old/called/main.tf", needs("gadget", "~> 1.0"))
			w.write("infra/other/MODULE.bazel", "")
			w.write("infra/self/BUILD.bazel", "# tf:exclude\n")
			w.write(".gitignore", "ignored/\n")
			for _, dir := range []string{"old", "fixture", "other/live", "self", "ignored", "prod/.terraform/modules/m"} {
				w.root("infra/"+dir, "unpublished", "1.0.0")
			}
			w.commit()
			w.gate(1)
			w.expectMentions(w.relock(), map[string]int{c.cause: 0})
			w.expectMirror("gadget/1.0.0", "widget/1.0.0", "widget/2.0.0")
			w.gate(0)
			w.sync(0)
			w.settled()
			w.expectMirror("gadget/1.0.0", "widget/1.0.0", "widget/2.0.0")
			w.expectSame("changes in the hidden tree", "?? infra/prod/locked.tfversions\n?? infra/unit/locked.tfversions",
				w.git("status", "--short", "infra"))

			w.root("infra/scratch", "unpublished", "1.0.0")
			w.expectMentions(w.lock(0, "--check"), map[string]int{"infra/scratch": 1, "git add": 1})
			for _, name := range []string{"infra/scratch", "infra/ignored", ".git"} { // as in an archive of the commit
				w.remove(name)
			}
			w.lock(0, "--check")
		})
	}
}

func TestHiddenToolDirectoriesCauseNoWarning(t *testing.T) {
	w := newPatternTeam(t)
	w.write("REPO.bazel", `ignore_directories(["**/.terraform", "**/.terragrunt-cache", "**/.terragrunt-stack"])`)
	w.root("live", "widget", "~> 1.0")
	for _, dir := range []string{".terraform", ".terragrunt-cache", ".terragrunt-stack"} {
		w.root("live/"+dir+"/copy", "unpublished", "1.0.0")
	}
	w.root("template", "widget", "~> 2.0")
	w.write("template/terragrunt.hcl", "")
	w.write("live/terragrunt.stack.hcl", "unit \"app\" {\n  source = \"../template\"\n  path   = \"app\"\n}\n")
	w.write("live/.terragrunt-stack/app/terragrunt.hcl", "")
	w.expectMentions(w.relock(), map[string]int{"copy": 0, "REPO.bazel": 0})
	w.expectSame("whether the stack's unit is locked", true, w.recordOf("live/.terragrunt-stack/app") != nil)
}

// newSubmoduleTeam has the submodule theirs, with a module at its top and in lib, and an example with a lock file and a unit.
func newSubmoduleTeam(t *testing.T) *team {
	w := newPatternTeam(t)
	w.publish("gadget", "1.0.0")
	theirs := &team{T: t, dir: t.TempDir()}
	theirs.git("init", "--template=", "-b", "main")
	theirs.write("main.tf", needs("gadget", "~> 1.0"))
	theirs.write("lib/main.tf", needs("gadget", "~> 1.0"))
	theirs.write("unit/terragrunt.hcl", terraformBlock("../lib"))
	theirs.root("example", "widget", "~> 1.0")
	theirs.track("example", "1.0.0")
	theirs.commit()
	w.git("-c", "protocol.file.allow=always", "submodule", "add", theirs.dir, "theirs")
	w.root("live", "widget", "~> 2.0")
	w.commit()
	return w
}

func TestPatternStopsAtSubmodule(t *testing.T) {
	w := newSubmoduleTeam(t)
	w.relock()
	w.expectMirror("widget/2.0.0")
	w.commit()

	w.publish("widget", "1.1.0")
	w.relock("--upgrade")
	w.gate(0)
	w.sync(0)
	w.expectMirror("widget/2.0.0")
	w.git("submodule", "deinit", "--all") // which refuses a modified one
	w.settled()

	w.git("submodule", "update", "--init")
	w.write("caller/main.tf", moduleBlock("../theirs/lib"))
	w.sync(0)
	w.settled()
	w.expectMirror("gadget/1.0.0", "widget/2.0.0")
	w.expectSame("changes in the submodule", "", w.git("-C", "theirs", "status", "--short"))
	w.expectMentions(w.read("BUILD.bazel"), map[string]int{"theirs/example": 0, `"theirs/lib/main.tf"`: 1})

	w.remove(".git") // as in an archive
	w.remove("theirs/.git")
	w.lock(0, "--check")
}

func TestRequirementNamesSubmodule(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		requirement, bazelignore string
		want                     string
	}{
		"whole":  {"theirs/...", "", "gadget/1.0.0 widget/1.0.0 widget/2.0.0"},
		"part":   {"theirs/example/...", "", "widget/1.0.0 widget/2.0.0"},
		"hidden": {"theirs/example/...", "theirs", "widget/1.0.0 widget/2.0.0"},
		"path":   {"theirs/lib", "", "gadget/1.0.0 widget/2.0.0"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newSubmoduleTeam(t)
			w.write(".bazelignore", c.bazelignore)
			w.replace("BUILD.bazel", `"..."`, `"...", "`+c.requirement+`"`)
			w.relock()
			w.expectMirror(strings.Fields(c.want)...)
			w.git("submodule", "deinit", "--all")
			code, stdout, stderr := w.tryHelper(w.evaluate(), w.lockCommand("--check")...)
			w.expectSame("whether the check fails", true, code != 0)
			w.expectMentions(stdout+stderr, map[string]int{submoduleAdvice: 1})
		})
	}
}

func TestCalledSubmoduleIsAbsent(t *testing.T) {
	w := newSubmoduleTeam(t)
	w.write("inner/main.tf", moduleBlock("../theirs/lib"))
	w.write("top/main.tf", moduleBlock("../theirs"))
	w.write("unit/terragrunt.hcl", terraformBlock("../theirs//lib"))
	w.relock()
	w.commit()
	w.git("submodule", "deinit", "--all")
	w.expectMentions(w.lock(2), map[string]int{submoduleAdvice: 3})
	w.expectSame("changes", "", w.git("diff"))
	w.git("submodule", "update", "--init")
	w.gate(0)

	w.must(os.Mkdir(w.path("empty"), 0o755))
	w.write("typo/main.tf", moduleBlock("../empty/lib"))
	w.expectMentions(w.lock(2), map[string]int{submoduleAdvice: 0})
}

func TestAbsentSubmoduleKeepsItsRecords(t *testing.T) {
	t.Parallel()
	for mode, checkCode := range map[string]int{"named": 1, "BUILD files": 0} {
		t.Run(mode, func(t *testing.T) {
			w := newSubmoduleTeam(t)
			w.replace("BUILD.bazel", `"..."`, `"...", "theirs/..."`)
			if mode == "BUILD files" {
				w.sync(0)
				(&team{T: t, dir: w.path("theirs")}).commit()
				w.replace("BUILD.bazel", `"theirs/...",`, "")
			}
			w.lock(0)
			w.publish("gadget", "1.1.0")
			if mode == "named" {
				w.upgrade("gadget", "--root=//theirs/unit") // which gives the others pins
			}
			w.publish("gadget", "1.2.0")
			w.commit()

			w.git("submodule", "deinit", "--all")
			w.gate(checkCode)
			for _, args := range [][]string{nil, {"--prune"}, {"--upgrade"}} {
				w.expectMentions(w.lock(0, args...), map[string]int{submoduleAdvice: 1})
				w.expectSame("changes", "", w.git("diff"))
			}
			w.root("new", "widget", "~> 2.0")
			w.lock(0)
			w.git("submodule", "update", "--init")
			w.gate(0)
		})
	}
}

func TestUpgradeLeavesTemplateInSubmodule(t *testing.T) {
	w := newSubmoduleTeam(t)
	w.lockFiles = true
	theirs := &team{T: t, dir: w.path("theirs")}
	theirs.write("example/terragrunt.hcl", "")
	theirs.root("example", "widget", "~> 1.0", "gadget", "~> 1.0") // its lock file has only the first
	theirs.commit()
	w.write("stack/terragrunt.stack.hcl", "unit \"app\" {\n  source = \"../theirs/example\"\n  path   = \"app\"\n}\n")
	w.relock()
	w.commit()
	w.publish("widget", "1.1.0")
	w.publish("gadget", "1.1.0")
	w.relock()
	w.expectMirror("gadget/1.0.0", "widget/1.0.0", "widget/2.0.0")

	w.lock(2, "--upgrade="+sourceNamed("widget")+":1.1.0")
	w.expectMentions(w.relock("--upgrade"), map[string]int{"theirs/example/.terraform.lock.hcl": 1})
	w.expectMirror("gadget/1.0.0", "gadget/1.1.0", "widget/1.0.0", "widget/2.0.0")
	w.expectSame("changes in the submodule", "", theirs.git("status", "--short"))
	w.gate(0)
}
