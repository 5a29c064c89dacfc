package testtools

import (
	"os"
	"testing"

	"rules_tf_mirror/tests/harness/isolate"
)

// Optional returns the path of the binary that a variable names. It skips the test if that is unset.
func Optional(t testing.TB, variable string) string {
	t.Helper()
	if !isolate.Keeps(variable) {
		t.Fatalf("tests do not see %s: add it to tests/harness/isolate/variables.go", variable)
	}
	Long(t)
	path := os.Getenv(variable)
	if path == "" {
		t.Skip(variable + " is not set")
	}
	return path
}
