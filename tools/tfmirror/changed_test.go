package main

import (
	"encoding/json"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/lock/affected"
	"rules_tf_mirror/tools/internal/support/xslices"
)

type changedReport struct {
	Deleted     []string
	Directories []affected.Directory
}

// changedSinceHead returns the report of --changed for the commit HEAD.
func (w *team) changedSinceHead(args ...string) (report changedReport) {
	w.Helper()
	out := w.helper(0, w.manifest(), w.lockCommand(append(args, "--changed", "--base=HEAD", "--json")...)...)
	w.must(json.Unmarshal([]byte(out), &report))
	return report
}

func (w *team) expectToPlan(want string, args ...string) {
	w.Helper()
	got := xslices.Map(w.changedSinceHead(args...).Directories, func(d affected.Directory) string { return d.Directory })
	w.expectSame("the changed directories", want, strings.Join(got, " "))
}

// The lock file and providers.json change with every upgrade, but select only the users of a package.
func TestChangedVersions(t *testing.T) {
	w := newPatternTeam(t)
	w.publish("net", "1.0.0", needs("widget", ">= 1.0"))
	w.root("dev", "net", "~> 1.0")
	w.root("prod", "net", "~> 1.0")
	w.write("empty/main.tf", localBackend)
	w.unit("unit", registrySource("net", "1.0.0"))
	w.write("stack/terragrunt.stack.hcl", stackBlock("unit", "a", "catalog"))
	w.write("catalog/terragrunt.hcl", "inputs = {}\n")
	w.write("catalog/main.tf", needs("widget", "1.0.0"))
	w.relock()
	w.commit()
	w.publish("net", "1.1.0", needs("widget", ">= 1.0"))
	w.publish("widget", "2.1.0")
	for _, c := range []struct{ source, root, want string }{{"net", "//dev", "dev"}, {"widget", "//unit", "unit"}} {
		w.upgrade(c.source, "--root="+c.root)
		w.forbids = func(url string) bool { w.Errorf("a request for %s", url); return true }
		w.expectToPlan(c.want)
		w.forbids = nil
		w.commit()
	}
	for name, want := range map[string]string{"net/aws/1.0.0": "unit prod", "widget/1.0.0": "stack/.terragrunt-stack/a"} {
		w.editFacts(func(facts fact.Facts) {
			for key := range facts {
				if strings.Contains(key, "package/") && strings.Contains(key, name) {
					facts.Set(key, map[string]string{"sha256": strings.Repeat("0", 64)})
				}
			}
		})
		w.expectToPlan(want)
		w.git("checkout", ".")
	}
	w.editFacts(func(facts fact.Facts) {
		facts.Set("tool/terragrunt/1.0.6/linux_amd64", map[string]string{"sha256": "0"})
	})
	w.expectToPlan("dev empty stack/.terragrunt-stack/a unit prod")
	w.git("checkout", ".")
	w.write("stack/terragrunt.stack.hcl", stackBlock("unit", "b", "catalog"))
	w.lock(0, "--deleted=stack/.terragrunt-stack/a")
	w.expectSame("the deleted directories", []string{"stack/.terragrunt-stack/a"}, w.changedSinceHead().Deleted)
}

func TestChangedFlags(t *testing.T) {
	w := newPatternTeam(t)
	for _, dir := range []string{"live/dev/app", "live/prod/app", "global"} {
		w.write(dir+"/main.tf", localBackend)
	}
	w.write("modules/app/main.tf", "locals {}\n")
	w.write("modules/app/BUILD.bazel", `tf_module(name = "app")`)
	w.write("live/target/BUILD.bazel", `tf_root_module(name = "tf", module = "//modules/app")`)
	w.evaluate()
	w.commit()
	w.write("services/Main.java", "class Main {}\n")
	w.git("add", ".")
	w.expectToPlan("modules/app") // whose root target may use a build of it
	w.write("services/common.tfvars", "size = 1\n")
	w.git("add", ".")
	w.expectToPlan("global live/dev/app modules/app live/prod/app")
	w.expectToPlan("live/prod/app live/dev/app", "--root=//live/prod/...", "--root=//live/dev")
	w.expectToPlan("live/dev/app", "--root=//live/...", "--root=-//live/prod/...", "--root=-//live/target", "--root=-//gone")
	w.expectToPlan("", "--ignore=//services/")
	w.expectSame("the targets", []string{"//live/target:tf"}, w.changedSinceHead("--root=//live/target").Directories[0].Targets)
	_, stdout, stderr := w.tryHelper(w.manifest(), w.lockCommand("--changed", "--base=", "--root=//live/dev/...")...)
	w.expectSame("standard output", "live/dev/app\n", stdout)
	w.expectMentions(stderr, map[string]int{"live/dev/app": 1})
	for _, args := range []string{
		"--changed --root=//envs/...", "--changed --base=origin/absent", "--changed --ignore=[", "--ignore=docs", "--changed --check",
		"--changed --tree", "--changed --upgrade", "--changed --base=HEAD --forbid-downgrade",
	} {
		w.lock(codeInput, strings.Fields(args)...)
	}
}
