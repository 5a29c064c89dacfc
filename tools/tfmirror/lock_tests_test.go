package main

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/mirror/moduletest"
)

// runBlock returns a test that calls a module.
func runBlock(name, source, constraint string) string {
	call := strings.Replace(moduletest.Call("m", source, constraint), `module "m"`, "module", 1)
	return fmt.Sprintf("run %q {\n%s}\n", name, call)
}

func TestModulesOfOtherTestDirectoriesAreLocked(t *testing.T) {
	t.Parallel()
	for _, dir := range []string{"tests/unit", "tests/a/b", "integration"} {
		t.Run(dir, func(t *testing.T) {
			w := newPatternTeam(t)
			w.publish("gadget", "1.0.0")
			w.publish("net", "1.0.0", needs("widget", "~> 1.0", "gadget", "~> 1.0"))
			w.root("prod", "widget", "~> 2.0")
			w.write("prod/.terraform.lock.hcl", unitLock("widget", "2.0.0"))
			w.lock(0)
			w.commit()
			before := w.stored()

			test := "prod/" + dir + "/main.tftest.hcl"
			w.write(test, runBlock("setup", sourceNamed("net"), "~> 1.0")+runBlock("local", "./missing", ""))
			w.gate(codeDifference)
			w.relock()
			w.gate(0)
			w.expectOnlyVersion("prod/"+dir, "net", "1.0.0")
			w.expectOnlyVersion("prod", "widget", "2.0.0") // the test's constraint would conflict with it
			w.expectLock("prod", "widget/2.0.0")
			w.expectMirror("gadget/1.0.0", "widget/1.0.0", "widget/2.0.0")
			w.commit()

			w.remove("prod/" + dir)
			w.relock("--prune")
			w.expectMirror("widget/2.0.0")
			w.expectSame("providers.json", before["providers.json"], w.read("providers.json"))
		})
	}
}

func TestOtherTestDirectoryIsUpgradedAndSynced(t *testing.T) {
	w := newPatternTeam(t)
	w.replace("BUILD.bazel", "    requirements", "    lock_files = True,\n    requirements")
	w.publish("net", "1.0.0")
	w.root("prod", "net", "~> 1.0")
	w.root("dev", "net", "~> 1.0")
	w.write("dev/tests/unit/main.tftest.hcl", runBlock("setup", sourceNamed("net"), "~> 1.0"))
	w.relock()
	w.commit()
	w.publish("net", "1.1.0")
	w.relock("--upgrade", "--root=//dev/...")
	w.expectSame("the versions of the tests", []string{"1.1.0"}, w.recordOf("dev/tests/unit").All().Versions())
	w.sync(0)
	w.settled()
	w.expectOnlyVersion("dev/tests/unit", "net", "1.1.0")
	w.expectOnlyVersion("prod", "net", "1.0.0")
	w.expectSame("changes among the tests", " M dev/tests/unit/locked.tfversions", w.git("status", "--short", "dev/tests"))
}

func TestTestsThatAreNotLocked(t *testing.T) {
	w := newPatternTeam(t)
	w.write("BUILD.bazel", "# tf:exclude prod/tests/old\n# tf:fixture prod/tests/data\n"+patternRule)
	w.write(".gitignore", "scratch/\n")
	w.root("prod", "widget", "~> 1.0")
	for _, dir := range []string{"prod/tests/old", "prod/tests/data", "prod/scratch", "without_module/tests"} {
		w.write(dir+"/main.tftest.hcl", runBlock("setup", sourceNamed("unpublishednet"), "1.0.0"))
	}
	w.write("prod/tests/template/main.tftest.hcl", "{{ no HCL }}")
	w.write("prod/tests/unit/main.tftest.hcl", "provider \"alias\" {}\nrun \"plan\" {}\n")
	w.relock()
	w.expectSame("versions files", prodVersions, w.git("ls-files", "--others", "*.tfversions"))
}

func TestStacksCauseAWarning(t *testing.T) {
	w := newPatternTeam(t)
	w.write("stack/modules/app/main.tf", needs("widget", "~> 1.0"))
	for _, name := range []string{"stack/a.tfcomponent.hcl", "stack/a.tfdeploy.hcl", "old/a.tfstack.hcl", "generated/a.tfcomponent.json"} {
		w.write(name, "")
	}
	var report struct{ Warnings []string }
	w.must(json.Unmarshal([]byte(w.lock(0, "--json")), &report))
	warnings := strings.Join(report.Warnings, "\n")
	w.expectMentions(warnings, map[string]int{"Terraform Stacks": 1, "generated, old, stack": 1, "# tf:exclude": 4})

	for line := range strings.Lines(warnings) {
		if directive := strings.TrimSpace(line); strings.HasPrefix(directive, "# tf:exclude") {
			w.write("BUILD.bazel", directive+"\n"+w.read("BUILD.bazel"))
		}
	}
	w.commit()
	w.expectMentions(w.relock(), map[string]int{"Terraform Stacks": 0})
	w.expectMirror("widget/1.0.0")
}
