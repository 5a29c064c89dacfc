package main

import (
	"encoding/json"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/lock/locktarget"
)

func TestSyncIsBrief(t *testing.T) {
	w := newTeam(t)
	w.publish("widget", "1.0.0")
	w.publish("gone", "1.0.0")
	names := strings.Fields("a b c d e f g h i j")
	for _, name := range names {
		w.root(name, "widget", "~> 1.0", "gone", "1.0.0")
	}
	w.commit()
	w.sync(0)

	w.write("BUILD.bazel", w.read("BUILD.bazel")+"\n# tf:environments envs=dev workspace={env}\n")
	var report locktarget.Report
	if out := w.sync(1, "--check", "--json"); json.NewDecoder(strings.NewReader(out[strings.Index(out, "{\n"):])).Decode(&report) != nil {
		t.Fatalf("invalid JSON:\n%s", out)
	}
	if len(report.Removed) != len(names) {
		t.Errorf("removed: %q", report.Removed)
	}
	if out := w.sync(0); strings.Count(out, ":tf ") != 3 || !strings.Contains(out, "7 more") {
		t.Errorf("want three removed roots and a count:\n%s", out)
	}

	w.root("a", "widget", "~> 1.0")
	if out := w.sync(0); !strings.Contains(out, "--prune") {
		t.Errorf("the retained provider is not named:\n%s", out)
	}
	w.commit()
	if out := w.sync(0); strings.Count(out, "\n") != 1 {
		t.Errorf("want one line:\n%s", out)
	}

	for _, name := range names {
		w.write(name+"/BUILD.bazel", "# tf:unheard_of_"+name+"\n"+w.read(name+"/BUILD.bazel"))
	}
	if out := w.sync(0); strings.Count(out, "unheard_of") != 3 || !strings.Contains(out, "7 more") {
		t.Errorf("want three warnings and a count:\n%s", out)
	}

	for _, name := range names {
		w.write(name+"/call.tf", `module "`+name+`" { source = "./absent" }`)
	}
	if out := w.sync(codeInput); strings.Count(out, "/absent") != 3 {
		t.Errorf("want three errors:\n%s", out)
	}
}

// With lock_files, each run verifies the providers again.
func TestSyncWithLockFilesIsBrief(t *testing.T) {
	w := newTeam(t)
	w.write("empty.tfrc", "")
	w.helperEnv = []string{"TF_CLI_CONFIG_FILE=" + w.path("empty.tfrc")} // the machine's own may cause warnings
	w.publish("widget", "1.0.0")
	w.root("app", "widget", "~> 1.0")
	w.write("BUILD.bazel", `tf_providers_lock(name = "providers_lock", lock_files = True, mirror_json = "providers.json")`)
	w.sync(0)
	w.commit()
	if out := w.sync(0); strings.Count(out, "\n") != 1 || !strings.Contains(w.read("app/.terraform.lock.hcl"), "1.0.0") {
		t.Errorf("want one line, and a .terraform.lock.hcl:\n%s", out)
	}
}
