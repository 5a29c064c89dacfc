package fetch

import (
	"archive/zip"
	"errors"
	"io/fs"
	"maps"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/mod/sumdb/dirhash"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

func TestExtract(t *testing.T) {
	want := map[string]string{executable: strings.Repeat("program", chunkSize/3), "docs/a.md": "a", "empty": ""}
	entries := []entry{{name: "docs/", mode: fs.ModeDir | 0o755}}
	for name, content := range want {
		entries = append(entries, entry{name: name, content: content})
	}
	dir := filepath.Join(t.TempDir(), "mirror", "package")
	hash, err := Extract(ProviderPrefix+"tool", writeZip(t, entries...), dir)
	if err != nil {
		t.Fatal(err)
	}
	if !maps.Equal(files(t, dir), want) {
		t.Error("the files differ from the archive's")
	}
	if h1, err := dirhash.HashDir(dir, "", dirhash.Hash1); err != nil || hash.String() != h1 {
		t.Errorf("got %s, want %s: %v", hash, h1, err)
	}
}

func TestOnlyAnUnverifiedArchiveHasALimit(t *testing.T) {
	archive := writeZip(t, entry{name: executable, content: "a", change: func(h *zip.FileHeader) {
		h.UncompressedSize64 = 1 << 20
	}})
	content, verified, unverified := strings.NewReader(fsutil.Load(archive)), t.TempDir(), t.TempDir()
	_, _ = Extract("tool", archive, verified) // it fails at the end of the entry, which is shorter than it says
	_, err := ExtractUnverified("tool", content, content.Size(), unverified)
	if err == nil || len(files(t, unverified)) != 0 || len(files(t, verified)) != 1 {
		t.Errorf("got %v and %q, and %q from the verified archive; want a file only from that", err, files(t, unverified), files(t, verified))
	}
}

func TestExtractLeavesOtherArchivesToBazel(t *testing.T) {
	for name, c := range map[string]struct {
		entry entry
		want  error
	}{
		"outside":        {entry{name: "../a"}, ErrUnusual},
		"link":           {entry{name: "a", content: "b", mode: fs.ModeSymlink | 0o777}, ErrUnusual},
		"not ASCII":      {entry{name: "é"}, ErrUnusual},
		"no mode":        {entry{name: "a", change: func(h *zip.FileHeader) { h.ExternalAttrs = 0 }}, ErrUnusual},
		"not executable": {entry{name: "tool_v1", mode: 0o644}, ErrUnusual},
		"duplicate":      {entry{name: executable}, fs.ErrExist},
		"damaged":        {entry{name: "a", content: "b", change: func(h *zip.FileHeader) { h.CRC32 = 1 }}, zip.ErrChecksum},
	} {
		if _, err := Extract("tool", writeZip(t, entry{name: executable}, c.entry), t.TempDir()); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}
