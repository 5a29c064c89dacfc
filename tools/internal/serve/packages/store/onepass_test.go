package store

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// noise does not compress, so most of it lies before the tail of its archive.
func noise(seed byte) []byte {
	data := make([]byte, 3*tailSize)
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(data)
	return data
}

func TestOrdinaryZipIsNotCopied(t *testing.T) {
	archive := registry.Files{"LICENSE": string(noise(1)), demoFile + "*": string(noise(2)), "zzz": "in the tail"}.Zip()
	s, p := storeWith(t, archive), stage.Package{Source: "acme.dev/acme/demo", Version: "1.0.0", SHA256: sumOf(archive)}
	s.Archives = s.Archives[1:]
	e := s.packageEntry(p)
	e.unpack = func(context.Context, string, string, string) (string, error) { return "", errors.New("it was copied") }
	must(t, s.fillAll(t.Context(), []entry{e}))
	want, err := provider.HashZip(ArchivePath(s.Archives[0], p.SHA256))
	must(t, err)
	if got, _ := provider.HashDir(filepath.Dir(s.fileOf(p))); got != want || s.KnownHash(p) != want {
		t.Errorf("the files have %s, and the stamp has %s; want %s", got, s.KnownHash(p), want)
	}
}

func TestOtherOrdinaryZipLeavesNoFile(t *testing.T) {
	locked := registry.Files{demoFile + "*": string(noise(1))}.Zip()
	s, p := storeWith(t, locked), stage.Package{Source: "acme.dev/acme/demo", Version: "1.0.0", SHA256: sumOf(locked)}
	replacing := ArchivePath(s.Archives[0], p.SHA256)
	must(t, os.WriteFile(replacing, registry.Files{demoFile + "*": string(noise(2)), "more": ""}.Zip(), 0o644))
	s.use(t, p)
	if dir := filepath.Dir(s.fileOf(p)); len(fsutil.ListFiles(dir)) != 1 || fsutil.Load(s.fileOf(p)) != string(noise(1)) {
		t.Errorf("got %q, want only the provider of the intact archive", fsutil.ListFiles(dir))
	}

	s.Dir, s.Archives = t.TempDir(), s.Archives[:1]
	if err := s.Packages(t.Context(), []stage.Package{p}, nil); !errors.Is(err, ErrMismatch) || len(fsutil.ListFiles(s.Dir)) != 1 {
		t.Errorf("got %v and %q, want %v and only a lock", err, fsutil.ListFiles(s.Dir), ErrMismatch)
	}
}

// Another job writes to the open file, in place, between the reads and the comparison.
func TestOnePassVerifiesTheBytesThatItHasReturned(t *testing.T) {
	locked, other := noise(1), noise(2)
	const head = 2 * tailSize
	for name, c := range map[string]struct {
		atOpen, atRead, atVerify []byte
		want                     error
	}{
		"unchanged":              {locked, locked, locked, nil},
		"replaced after reading": {locked, locked, other, nil},
		"replaced while reading": {locked, other, locked, ErrMismatch},
		"other tail at first":    {other, locked, locked, ErrMismatch},
		"shrunk to fit":          {slices.Concat(other[:tailSize], locked), locked[:head], locked[:head], ErrMismatch},
	} {
		path := filepath.Join(t.TempDir(), "file")
		must(t, os.WriteFile(path, c.atOpen, 0o644))
		file, err := os.Open(path)
		must(t, err)
		defer file.Close()
		content, err := newOnePass(t.Context(), file)
		must(t, err)
		must(t, os.WriteFile(path, c.atRead, 0o644))
		read, err := io.ReadAll(io.NewSectionReader(content, 0, int64(len(locked))))
		must(t, err)
		must(t, os.WriteFile(path, c.atVerify, 0o644))
		if err := content.verify(sumOf(locked)); !errors.Is(err, c.want) || err == nil && !bytes.Equal(read, locked) {
			t.Errorf("%s: got %v, want %v; has returned the locked bytes: %t", name, err, c.want, bytes.Equal(read, locked))
		}
		if _, err := content.ReadAt(make([]byte, 1), 0); !errors.Is(err, errOutOfOrder) {
			t.Errorf("%s: got %v for a second read, want %v", name, err, errOutOfOrder)
		}
	}
}
