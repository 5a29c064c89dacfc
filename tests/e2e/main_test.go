// Package e2e drives real Bazel workspaces against the fixture registry. It checks what a user would see: which
// requests reached which host, what the lockfile says, what was fetched, and what the real terraform makes of it.
//
// BAZEL names the binary (tests/testtools.Bazel says what else is tried). Every workspace has its own output base.
// Nothing of the caller's environment reaches Bazel but PATH, the JDK and Go's caches. BAZEL_FLAGS has flags for all
// commands that build, run or query, such as --incompatible_no_implicit_file_export.
//
// Starting a server costs more than twenty commands on it. So a test is a story with many steps in one workspace.
package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

var (
	moduleDir   string   // this repository
	builtHelper string   // the tfmirror binary that workspaces share
	goEnv       []string // Go's caches, which are its module proxy too, so that no build of the helper reaches out
)

func TestMain(m *testing.M) {
	if err := runTests(m); err != nil {
		fmt.Fprintln(os.Stderr, "e2e:", err)
		os.Exit(1)
	}
}

func runTests(m *testing.M) error {
	dir, err := os.MkdirTemp("", "tfmirror")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := prepare(dir); err != nil {
		return err
	}
	m.Run() // package testing exits with its result when TestMain returns
	return nil
}

// prepare finds the repository and builds the helper in dir. The flags are those of helper_repo.bzl, so Bazel's own builds
// of the helper hit Go's cache.
func prepare(dir string) error {
	var err error
	if moduleDir, err = filepath.Abs("../.."); err != nil {
		return err
	}
	builtHelper = filepath.Join(dir, "tfmirror")
	build := exec.Command("go", "build", "-trimpath", "-buildvcs=false", "-ldflags=-s -w", "-o", builtHelper, "rules_tf_mirror/tools/tfmirror")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("go build of the helper: %w\n%s", err, out)
	}
	out, err := exec.Command("go", "env", "GOCACHE", "GOMODCACHE").Output()
	if err != nil {
		return err
	}
	dirs := strings.Fields(string(out))
	goEnv = []string{
		"GOCACHE=" + dirs[0],
		"GOMODCACHE=" + dirs[1],
		"GOPROXY=file://" + filepath.ToSlash(dirs[1]) + "/cache/download",
		"GONOSUMDB=*",
	}
	return nil
}
