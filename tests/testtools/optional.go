package testtools

import (
	"os"
	"testing"
)

// Optional returns the path of the binary that a variable names. It skips the test if that is unset.
func Optional(t testing.TB, variable string) string {
	t.Helper()
	Long(t)
	path := os.Getenv(variable)
	if path == "" {
		t.Skip(variable + " is not set")
	}
	return path
}
