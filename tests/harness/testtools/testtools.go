// Package testtools finds the real programs that tests and the quickstart run: Bazel, terraform and tofu.
//
// Without the program a test is skipped on a developer's machine. In CI, which sets the variable CI, it fails, because
// nobody would notice that it is skipped.
package testtools

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"testing"
)

// Terraform returns the path of the real terraform: $TERRAFORM, else `terraform` on PATH.
func Terraform(t testing.TB) string {
	t.Helper()
	Long(t)
	path, err := lookUp("TERRAFORM", "terraform")
	if err != nil {
		missing(t, err.Error())
	}
	return path
}

// Tofu returns the path of the real tofu: $TOFU, else `tofu` on PATH. Without it the test is skipped, in CI too.
func Tofu(t testing.TB) string {
	t.Helper()
	Long(t)
	path, err := lookUp("TOFU", "tofu")
	if err != nil {
		t.Skip(err)
	}
	return path
}

// OldestTerraform returns the path of the oldest supported terraform, $TERRAFORM_OLDEST. It skips the test if that is unset.
func OldestTerraform(t testing.TB) string {
	t.Helper()
	Long(t)
	path := os.Getenv("TERRAFORM_OLDEST")
	if path == "" {
		t.Skip("TERRAFORM_OLDEST is not set")
	}
	return path
}

// Providers returns $PROVIDERS, an unpacked filesystem mirror with the real archive, external, local, null, random and tls
// providers. It skips the test if that is unset.
func Providers(t testing.TB) string {
	t.Helper()
	Long(t)
	dir := os.Getenv("PROVIDERS")
	if dir == "" {
		t.Skip("PROVIDERS is not set")
	}
	return dir
}

// Zsh returns the path of the zsh on PATH. It skips the test if there is none.
func Zsh(t testing.TB) string {
	t.Helper()
	path, err := exec.LookPath("zsh")
	if err != nil {
		t.Skip("no zsh on PATH")
	}
	return path
}

// A Bazelisk may download, and take half a minute to give up; once for all tests is enough.
var findBazel = sync.OnceValues(func() (string, error) { return usersBazel(context.Background()) })

// RequireBazel returns the path of a Bazel: $BAZEL, else that of `bazel` or `bazelisk` on PATH.
func RequireBazel(t testing.TB) string {
	t.Helper()
	Long(t)
	// What Bazel, Bazelisk and tools/install read.
	DependOn(t, ".bazelignore", "BUILD.bazel", "MODULE.bazel", "e2e", "go.mod", "go.sum", "tf", "tools")
	_ = os.Getenv("USE_BAZEL_VERSION")
	path, err := findBazel()
	if err != nil {
		missing(t, "no Bazel, which tools/test would download: "+err.Error())
	}
	return path
}

// WriteScript writes a file that is to be executed. Meanwhile no other goroutine can start a process. That would
// inherit the open file, and Linux executes no file that is open for writing
// (https://github.com/golang/go/issues/22315).
func WriteScript(t testing.TB, path, text string) {
	t.Helper()
	if err := writeExecutable(path, text); err != nil {
		t.Fatal(err)
	}
}

func writeExecutable(path, text string) error {
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	return os.WriteFile(path, []byte(text), 0o755)
}

// lookUp finds terraform or tofu.
func lookUp(variable, name string) (string, error) {
	if path := os.Getenv(variable); path != "" {
		return path, nil
	}
	if path := toolOnPath(name); path != "" {
		return path, nil
	}
	return "", fmt.Errorf("no %s: set %s or put it on PATH", name, variable)
}

func missing(t testing.TB, why string) {
	t.Helper()
	if os.Getenv("CI") != "" {
		t.Fatal(why)
	}
	t.Skip(why)
}
