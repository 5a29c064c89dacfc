package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Bazel would prefer a new BUILD.bazel, and lose the user's targets.
func TestLinkedBuildFileIsNotHidden(t *testing.T) {
	f := newFixture(t, files{"MODULE.bazel": "", "top.BUILD": "filegroup(name = \"mine\")\n"})
	if err := os.Symlink("top.BUILD", filepath.Join(f.dir, "BUILD")); err != nil {
		t.Skip(err)
	}
	f.install()
	f.equal("BUILD.bazel", "", f.text("BUILD.bazel"))
	f.equal("has the lock target", true, strings.Contains(f.text("top.BUILD"), lockRule))
}
