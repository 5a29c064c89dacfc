package testtools

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

// runfilesRoot takes the place of the checkout under `bazel test`, and has only the test's data. Under `go test` it is empty.
var runfilesRoot = filepath.Join(os.Getenv("TEST_SRCDIR"), os.Getenv("TEST_WORKSPACE"))

// RequireCheckout skips, under `bazel test`, a test that reads the whole checkout or runs the go command in it. If all tests of a
// package do, tag its target manual instead.
func RequireCheckout(t testing.TB) {
	t.Helper()
	if runfilesRoot != "" {
		t.Skip("needs the checkout, so run it with go test")
	}
}

func helperInRunfiles() (string, error) {
	path, err := filepath.EvalSymlinks(filepath.Join(runfilesRoot, "tools/tfmirror/tfmirror_/tfmirror"))
	if err != nil {
		return "", fmt.Errorf("add //tools/tfmirror to the data of the go_test: %w", err)
	}
	return path, nil
}
