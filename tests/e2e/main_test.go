// Package e2e drives real Bazel workspaces against the fixture registry. It checks what a user would see: which
// requests reached which host, what the lockfile says, what was fetched, and what the real terraform makes of it.
//
// BAZEL names the binary (tests/harness/testtools.Bazel says what else is tried). Every workspace has its own output base.
// Nothing of the caller's environment reaches Bazel but PATH, the JDK, and Go's caches and memory settings. BAZEL_FLAGS has flags for all
// commands that build, run or query, such as --incompatible_no_implicit_file_export.
//
// Starting a server costs more than twenty commands on it. So a test is a story with many steps in one workspace.
package e2e

import (
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/isolate"
)

var (
	moduleDir string   // this repository
	goEnv     []string // Go's caches, which are its module proxy too, so that no build of the helper reaches out
)

func TestMain(m *testing.M) {
	if err := prepare(); err != nil {
		fmt.Fprintln(os.Stderr, "e2e:", err)
		os.Exit(1)
	}
	isolate.Run(m)
}

// prepare finds the repository and Go's caches.
func prepare() error {
	var err error
	if moduleDir, err = filepath.Abs("../.."); err != nil {
		return err
	}
	out, err := exec.Command("go", "env", "GOCACHE", "GOMODCACHE").Output()
	if err != nil {
		return err
	}
	cache, modules, _ := strings.Cut(strings.TrimSpace(string(out)), "\n")
	proxy := url.URL{Scheme: "file", Path: path.Join("/", filepath.ToSlash(modules), "cache/download")}
	goEnv = []string{"GOCACHE=" + cache, "GOMODCACHE=" + modules, "GOPROXY=" + proxy.String(), "GONOSUMDB=*"}
	return nil
}
