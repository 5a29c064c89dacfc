package fetch

import (
	"os"
	"path/filepath"
	"testing"
)

// TestCopy: a package of a Bazel repository gets into a plugin cache. One that terraform has put there stays, and what a
// killed run left beside it goes.
func TestCopy(t *testing.T) {
	t.Parallel()
	const path = "registry.acme.dev/acme/widget/1.4.0/linux_amd64"
	repository, dir := t.TempDir(), t.TempDir()
	stamp := writeFile(t, filepath.Join(repository, "package.json"), `{"sha256": "ab"}`)
	for _, parent := range []string{filepath.Join(repository, "mirror"), dir} {
		program := writeFile(t, filepath.Join(parent, path, executable), "x")
		if err := os.Chmod(program, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	program := filepath.Join(dir, path, executable)
	before, err := os.Stat(program)
	if err != nil {
		t.Fatal(err)
	}
	leftover := writeFile(t, filepath.Join(dir, filepath.Dir(path), temporaryPrefix+"linux-amd64", "package", executable), "")

	mirror, err := OpenMirror(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer mirror.Close()
	report, err := Copy(t.Context(), []string{stamp}, mirror, Options{Jobs: 1, Step: func(string) {}})
	if err != nil || report.Rows[0].Error != nil {
		t.Fatal(err, report.Rows)
	}
	if after, err := os.Stat(program); err != nil || !os.SameFile(before, after) {
		t.Errorf("the package was replaced: %v", err)
	}
	if _, err := os.Stat(leftover); err == nil {
		t.Errorf("%s is still there", leftover)
	}
}
