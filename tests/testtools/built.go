package testtools

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"sync"
	"testing"

	"github.com/gofrs/flock"
)

// As the process started, before a test changed them.
var (
	startEnviron = os.Environ()
	startDir, _  = os.Getwd()
	startTempDir = os.TempDir()
)

// BuiltHelper is Helper for code that has no test.
var BuiltHelper = sync.OnceValues(func() (string, error) {
	if runfilesRoot != "" {
		return helperInRunfiles()
	}
	return build("tfmirror", "tools/tfmirror", "tools", coverageFlags()...)
})

// The directory in which tools/test --coverage collects counters.
var coverageDir = os.Getenv("TEST_COVERAGE_DIR")

// coverageFlags are those with which tools/test --coverage builds the tests.
func coverageFlags() []string {
	if coverageDir == "" {
		return nil
	}
	return []string{
		"-covermode=atomic", "-coverpkg=rules_tf_mirror/tools/...", "-tags=coverage",
		"-ldflags=-X 'rules_tf_mirror/tools/internal/support/process.coverageDir=" + coverageDir + "'",
	}
}

// BuiltProvider is Provider for code that has no test.
var BuiltProvider = sync.OnceValues(func() (string, error) { return build("terraform-provider-demo", "tests/provider", "tests/provider") })

// Helper returns the path of tfmirror, built from this checkout. Other processes use the same file, so do not change it.
func Helper(t testing.TB) string {
	t.Helper()
	return mustBuild(t, BuiltHelper)
}

// Provider returns the path of the provider of tests/provider. Other processes use the same file, so do not change it.
func Provider(t testing.TB) string {
	t.Helper()
	RequireCheckout(t) // the provider is a Go module of its own
	return mustBuild(t, BuiltProvider)
}

// CopyProgram copies a program to a path, for a test that changes it or needs it in a Bazel workspace.
func CopyProgram(t testing.TB, program, path string) {
	t.Helper()
	content, err := os.ReadFile(program)
	if err != nil {
		t.Fatal(err)
	}
	WriteScript(t, path, string(content))
}

func mustBuild(t testing.TB, built func() (string, error)) string {
	t.Helper()
	path, err := built()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// build builds the main package in dir. All processes of a checkout use one path in the temporary directory, where the go
// command replaces a program only if it is out of date. The flags are those with which Bazel builds the helper.
func build(name, dir, sources string, flags ...string) (string, error) {
	root, err := moduleRoot()
	if err != nil {
		return "", err
	}
	// go test does not see what a child process reads. This makes a cached test result depend on the sources.
	err = filepath.WalkDir(filepath.Join(root, sources), func(_ string, _ fs.DirEntry, err error) error { return err })
	if err != nil {
		return "", err
	}
	if runtime.GOOS == "windows" {
		name += ".exe"
	}
	owner := sha256.Sum256(fmt.Append(nil, os.Getuid(), root, flags))
	path := filepath.Join(startTempDir, fmt.Sprintf("rules_tf_mirror-%x", owner[:6]), name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return "", err
	}
	lock := flock.New(path + ".lock") // packages that start together would each link it, and replace it under one another
	if err := lock.Lock(); err != nil {
		return "", err
	}
	defer lock.Close()
	cmd := exec.Command("go", "build", "-trimpath", "-buildvcs=false", "-gcflags=all=-dwarf=false", "-ldflags=-s -w", "-o", path)
	cmd.Args = append(cmd.Args, flags...)
	cmd.Dir = filepath.Join(root, dir)
	cmd.Env = append([]string{}, startEnviron...)
	cmd.Env = append(cmd.Env, "CGO_ENABLED=0", "PWD="+cmd.Dir)
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("go build in %s: %w\n%s", dir, err, out)
	}
	return path, nil
}
