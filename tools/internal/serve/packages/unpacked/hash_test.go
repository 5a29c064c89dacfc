package unpacked

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"
	"time"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/fetch"
)

const binary = "terraform-provider-widget_v1.4.0"

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// extracted fills a repository as its rule does, and moves it as Bazel's cache of repository contents does.
func extracted(t *testing.T) Package {
	for _, name := range []string{"HOME", "XDG_CACHE_HOME", "LocalAppData"} {
		t.Setenv(name, t.TempDir())
	}
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	must(t, w.AddFS(fstest.MapFS{binary: {Data: []byte("genuine"), Mode: 0o755}}))
	must(t, w.Close())
	repository := t.TempDir()
	must(t, os.CopyFS(repository, fstest.MapFS{
		"package.zip": {Data: archive.Bytes()}, fetch.ArchiveTail: {Data: archive.Bytes()}, "package.json": {Data: []byte("{}")},
	}))
	dir := filepath.Join(repository, "mirror/acme.dev/acme/widget/1.4.0/linux_amd64")
	must(t, Extract(binary, filepath.Join(repository, "package.zip"), dir))
	moved := filepath.Join(t.TempDir(), "moved")
	must(t, os.Rename(repository, moved))
	p, err := Find(filepath.Join(moved, "package.json"), provider.Terraform)
	must(t, err)
	return p
}

func TestExtractedPackageIsNotReadAgain(t *testing.T) {
	p := extracted(t)
	want, err := provider.HashDir(p.Dir)
	must(t, err)
	ended, cancel := context.WithCancel(t.Context())
	cancel() // reading would fail
	for range 2 {
		if got, err := p.Hash(ended); err != nil || got != want {
			t.Errorf("got %s, %v; want %s", got, err, want)
		}
	}
}

func TestPackageReplacedAfterExtraction(t *testing.T) {
	for _, wasHashed := range []bool{false, true} {
		p := extracted(t)
		if wasHashed {
			_, err := p.Hash(t.Context())
			must(t, err)
		}
		file := filepath.Join(p.Dir, binary)
		before, err := os.Stat(file)
		must(t, err)
		time.Sleep(50 * time.Millisecond) // for a tick of the file system's clock
		must(t, os.WriteFile(file, []byte("another"), 0o755))
		must(t, os.Chtimes(file, time.Time{}, before.ModTime())) // so its size, time and mode are the same
		if _, err := p.Hash(t.Context()); !errors.Is(err, provider.ErrModified) {
			t.Errorf("hashed before: %v; got %v, want %v", wasHashed, err, provider.ErrModified)
		}
	}
}
