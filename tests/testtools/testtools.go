// Package testtools finds the real programs that tests and the quickstart run: Bazel, terraform and tofu.
//
// Without the program a test is skipped on a developer's machine. In CI, which sets the variable CI, it fails, because
// nobody would notice that it is skipped.
package testtools

import (
	"context"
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
	if path := lookUp("TERRAFORM", "terraform"); path != "" {
		return path
	}
	missing(t, "no terraform: set TERRAFORM or put it on PATH")
	return ""
}

// Tofu returns the path of the real tofu, $TOFU. Without that variable the test is skipped, in CI too.
func Tofu(t testing.TB) string {
	t.Helper()
	Long(t)
	path := os.Getenv("TOFU")
	if path == "" {
		t.Skip("TOFU names no tofu binary")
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

// Looking for a Bazel may take a download, and half a minute to give up; once for all tests is enough.
var findBazel = sync.OnceValues(func() (string, error) { return Bazel(context.Background()) })

// RequireBazel returns the path of a Bazel; see Bazel.
func RequireBazel(t testing.TB) string {
	t.Helper()
	Long(t)
	path, err := findBazel()
	if err != nil {
		missing(t, err.Error())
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

func lookUp(variable, name string) string {
	if path := os.Getenv(variable); path != "" {
		return path
	}
	path, err := exec.LookPath(name)
	if err != nil {
		return ""
	}
	return path
}

func missing(t testing.TB, why string) {
	t.Helper()
	if os.Getenv("CI") != "" {
		t.Fatal(why)
	}
	t.Skip(why)
}
