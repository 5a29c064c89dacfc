package main

import (
	"regexp"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/fact"
)

func TestRequiredVersionOfRemoteModule(t *testing.T) {
	w := newTeam(t)
	w.publish("net", "1.0.0", "terraform {\n  required_version = \"~> 1.5.0\"\n}\n")
	w.root("dev", "net", "~> 1.0")
	w.root("prod", "net", "~> 1.0")
	sync := func(version string, args ...string) string {
		request := w.evaluate()
		request.ToolVersion = version
		return w.helper(0, request, append([]string{"sync", "--manifest", "-"}, args...)...)
	}
	for _, said := range []string{sync("1.12.1"), sync("1.12.1", "--check")} {
		if strings.Count(said, `"~> 1.5.0" to the other_versions list`) != 1 || !strings.Contains(said, "prod/main.tf") {
			t.Errorf("want one warning in:\n%s", said)
		}
	}
	if said := sync("1.5.7"); strings.Contains(said, "required_version") {
		t.Errorf("want no warning in:\n%s", said)
	}

	// Facts of format generation 5 have no constraints.
	w.write(bazelLock, regexp.MustCompile(`,\s*"required_versions": \{[^}]*\}`).ReplaceAllString(w.read(bazelLock), ""))
	if text := w.facts()[fact.ModuleCallsKey(sourceNamed("net")+"/1.0.0", "")]; text == nil || strings.Contains(string(text), "1.5") {
		t.Fatalf("the fact is %s", text)
	}
	w.commit()
	w.sync(0, "--check")
	w.lock(0, "--check")
}
