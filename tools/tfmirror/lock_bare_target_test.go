package main

import "testing"

const bareRule = `load("@rules_tf_mirror//tf:defs.bzl", "tf_providers_lock")

tf_providers_lock(name = "providers_lock")
`

func TestSyncReadsABareLockTargetAsAPattern(t *testing.T) {
	w := newPatternTeam(t)
	w.write("BUILD.bazel", bareRule)
	w.root("live", "widget", "~> 1.0")
	w.write("modules/app/main.tf", needs("widget", "~> 2.0"))
	w.write("unit/terragrunt.hcl", "terraform {\n  source = \"../modules/app\"\n}\n") // which only a pattern covers
	w.sync(0)
	w.sync(0, "--check")
	if text := w.read("BUILD.bazel"); text != bareRule {
		t.Errorf("sync has edited the lock target:\n%s", text)
	}
	w.expectInIndex("unit", "2.0.0")
	w.write("BUILD.bazel", patternRule) // as the macro expands it
	w.lock(0, "--check")
}
