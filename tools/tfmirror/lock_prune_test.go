package main

import (
	"testing"

	"rules_tf_mirror/tools/internal/format/tfversions"
)

func TestPruneOfSomeDirectories(t *testing.T) {
	t.Parallel()
	for name, hasLockFiles := range map[string]bool{"without lock files": false, "with lock files": true} {
		t.Run(name, func(t *testing.T) {
			w := newPatternTeam(t)
			w.lockFiles = hasLockFiles
			w.publish("gadget", "1.0.0")
			w.publish("net", "1.0.0")
			dirs := []string{"live/dev/app", "live/prod/app"}
			for _, dir := range dirs {
				w.root(dir, "gadget", "~> 1.0", "widget", "~> 1.0", "net", "~> 1.0")
			}
			w.root("qa", "widget", "~> 2.0")
			w.lockAndCommit()
			for _, dir := range dirs {
				w.root(dir, "gadget", "~> 1.0")
			}
			w.lockAndCommit()
			const prodFile = "live/prod/app/" + tfversions.FileName
			before := w.read(prodFile)

			w.expectKept(map[string]string{"live/prod/app": "1.0.0"}, "--prune", "--root=//live/dev/...")
			w.expectSame("the blocks of dev", 1, len(w.recordOf("live/dev/app").Blocks))
			w.expectSame(prodFile, before, w.read(prodFile))
			w.expectMirror("gadget/1.0.0", "widget/1.0.0", "widget/2.0.0")
			if hasLockFiles {
				w.expectLock("live/dev/app", "gadget/1.0.0")
				w.expectLock("live/prod/app", "gadget/1.0.0", "widget/1.0.0")
			}
			w.gate(0, "--forbid-downgrade")
			w.gate(0, "--prune", "--root=//live/dev/...")
			w.expectNoLock()

			w.expectKept(map[string]string{}, "--prune", "--root=//live/prod/...")
			w.expectMirror("gadget/1.0.0", "widget/1.0.0", "widget/2.0.0") // an open branch may use it
			w.relock("--prune")
			w.expectMirror("gadget/1.0.0", "widget/2.0.0")
		})
	}
}

// Such a unit has no consumer.
func TestPruneOfAUnitThatRequiresNothing(t *testing.T) {
	w := newPatternTeam(t)
	for _, dir := range []string{"dev", "prod"} {
		w.write(dir+"/terragrunt.hcl", "locals {}\n")
		w.write(dir+"/main.tf", needs("widget", "~> 1.0"))
	}
	w.lockAndCommit()
	w.remove("dev/main.tf")
	w.remove("prod/main.tf")
	w.expectKept(map[string]string{"prod": "1.0.0"}, "--prune", "--root=//dev")
}

func TestPruneNamesTheOmittedRoots(t *testing.T) {
	w := newTeam(t).startStack(false)
	w.expectMentions(w.lock(codeInput, "--prune", appDev), map[string]int{appProd: 1, "--root=": 1})
	w.lock(0, "--prune", appDev, appProd)

	const module = "--root=//stacks/app:app"
	w.addToStack(`[tf_root_module(name = name, module = ":app") for name in ["eu"]]`)
	w.expectMentions(w.lock(codeInput, "--prune", appDev, appProd), map[string]int{module: 1, "--root=": 1})
	w.lock(0, "--prune", appDev, appProd, module)
}
