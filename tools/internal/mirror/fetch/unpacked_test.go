package fetch

import (
	"archive/zip"
	"bytes"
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

// TestCopyOfDamagedPackage: a package that has changed in Bazel's repository is not installed. A damaged copy is replaced, even if
// its .hashes file agrees with it.
func TestCopyOfDamagedPackage(t *testing.T) {
	t.Parallel()
	const path = "registry.acme.dev/acme/widget/1.4.0/linux_amd64"
	repository, dir := t.TempDir(), t.TempDir()
	stamp := writeFile(t, filepath.Join(repository, "package.json"), `{"sha256": "ab"}`)
	original, copied := filepath.Join(repository, "mirror", path, executable), filepath.Join(dir, path, executable)
	mirror, err := OpenMirror(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer mirror.Close()
	install := func(content string, want Status, wantCopy string) {
		t.Helper()
		if err := os.Chmod(writeFile(t, original, content), 0o755); err != nil {
			t.Fatal(err)
		}
		report, err := Copy(t.Context(), []string{stamp}, mirror, Options{Jobs: 1, Step: func(string) {}})
		if err != nil {
			t.Fatal(err)
		}
		if got, _ := os.ReadFile(copied); report.Rows[0].Status != want || string(got) != wantCopy {
			t.Errorf("%s with %q in the cache, want %s with %q: %v", report.Rows[0].Status, got, want, wantCopy, report.Rows[0].Error)
		}
	}
	install("rotten", Fetched, "rotten") // as on Windows, where nothing describes the archive

	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	entry, err := w.Create(executable)
	if err != nil {
		t.Fatal(err)
	}
	_, _ = entry.Write([]byte("intact"))
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	writeFile(t, filepath.Join(repository, ArchiveTail), archive.String())
	install("intact", Fetched, "intact")
	install("intact", Cached, "intact")
	install("rotten", Failed, "intact")
	writeFile(t, copied, "edited")
	install("intact", Fetched, "intact")
}
