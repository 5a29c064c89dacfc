package testtools

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

// go test reuses a result until the test binary changes, or a variable or a file of the checkout that the tests have read. It does not see
// what a child process reads. So a short test declares that, and the result of a long test is never reused.

// DependOn declares files and directories that a child process reads. Their names are relative to the top of the checkout.
func DependOn(t testing.TB, names ...string) {
	t.Helper()
	if err := dependOn(names...); err != nil {
		t.Fatal(err)
	}
}

func dependOn(names ...string) error {
	if runfilesRoot != "" { // Bazel knows a test's data
		return nil
	}
	root, err := moduleRoot()
	if err != nil {
		return err
	}
	for _, name := range names {
		// For a directory that was read, go test compares the size and time of each entry.
		if err := filepath.WalkDir(filepath.Join(root, name), func(_ string, _ fs.DirEntry, err error) error { return err }); err != nil {
			return err
		}
	}
	return nil
}

// neverCache keeps go test from caching the result of this process. It deletes the list of inputs, without which go test stores no result.
func neverCache() {
	if list := testFlag("testlogfile"); list != "" {
		_ = os.Remove(list) // another test may have been first
	}
}
