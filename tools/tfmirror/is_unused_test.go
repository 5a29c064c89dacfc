package main

import (
	"errors"
	"os/exec"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
)

// The repository of a package asks this after a failed download.
func TestIsUnused(t *testing.T) {
	w := newGitTeam(t)
	w.publish("net", "1.0.0")
	w.publish("widget", "1.0.0")
	w.repository.Tag("v2.0.0-rc1", w.push("candidate"))
	w.repository.Tag("v2.0.0", w.push("released"))
	w.root("prod", "widget", "~> 1.0", "net", "~> 1.0")
	w.callRef("dev", "v2.0.0-rc1")
	w.lock(0)
	w.commit()
	w.publish("widget", "1.1.0")
	w.callRef("dev", "v2.0.0")
	w.lock(0, "--upgrade")
	w.commit()

	expect := func(when string, want map[string]bool) {
		for name, isUnused := range want {
			err := exec.CommandContext(t.Context(), testtools.Helper(t), "is-unused", "--tool", "terraform", "--", w.dir, name).Run()
			if _, hasRun := errors.AsType[*exec.ExitError](err); err != nil && !hasRun {
				t.Fatal(err)
			}
			w.expectSame(when+": "+name+" is unused", isUnused, err == nil)
		}
	}
	widget := sourceNamed("widget")
	upgraded := map[string]bool{
		widget + "/1.0.0": true, widget + "/1.1.0": false, sourceNamed("net") + "/1.0.0": false,
		sourceAt("v2.0.0-rc1"): true, sourceAt("v2.0.0"): false, sourceAt("v2.0.0") + "#git-objects=a": false,
	}
	expect("after the upgrade", upgraded)
	w.remove("prod")
	expect("without a directory of HEAD", upgraded)
	w.git("restore", "--source=HEAD~", "prod")
	expect("after a rollback", map[string]bool{widget + "/1.0.0": false})
	w.remove(".git")
	expect("without Git", map[string]bool{widget + "/1.0.0": false, widget + "/1.1.0": true})
}
