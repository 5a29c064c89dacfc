package main

import (
	"os"
	"strings"
	"testing"
)

func TestUpdateDocs(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	read := func(name string) string {
		t.Helper()
		text, err := os.ReadFile(name)
		must(err)
		return string(text)
	}
	dir := t.TempDir()
	for _, name := range []string{"/MODULE.bazel", "/README.md", "/CHANGELOG.md"} {
		must(os.WriteFile(dir+name, []byte(read("../.."+name)), 0o644))
	}
	t.Chdir(dir)
	version, err := readVersion()
	must(err)
	for range 2 { // later releases find the text already switched
		must(updateDocs())
		if got := strings.Count(read("README.md"), `bazel_dep(name = "rules_tf_mirror", version = "`+version+`")`); got != 1 {
			t.Errorf("the README has %d install lines for %s, want 1", got, version)
		}
		if strings.Contains(read("CHANGELOG.md"), "unreleased") {
			t.Error("the changelog still has an unreleased version")
		}
	}
	must(os.WriteFile("README.md", []byte("# Reworded\n"), 0o644))
	if updateDocs() == nil {
		t.Error("a README without either install text was accepted")
	}
}
