package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// Users copy the version from these files, and the Bazel Central Registry tests it with e2e/smoke.
func TestVersion(t *testing.T) {
	t.Parallel()
	module, err := os.ReadFile("../../MODULE.bazel")
	if err != nil {
		t.Fatal(err)
	}
	version := string(moduleVersion.FindSubmatch(module)[1])
	files, _ := filepath.Glob("../../docs/*/*.md") // the pattern is good
	files = append(files, "../../README.md", "../../e2e/smoke/MODULE.bazel")
	named := regexp.MustCompile(`name = "rules_tf_mirror", version = "(.*?)"`)
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range named.FindAllStringSubmatch(string(text), -1) {
			if match[1] != version {
				t.Errorf("%s names the version %s, and MODULE.bazel is %s", file, match[1], version)
			}
		}
	}
	changes, err := os.ReadFile("../../CHANGELOG.md")
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(changes), "\n## "+version) {
		t.Errorf("CHANGELOG.md says nothing about %s", version)
	}
}
