package store

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/serve/packages/unpacked"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func sumOf(data []byte) string { return fmt.Sprintf("%x", sha256.Sum256(data)) }

func storeWith(t *testing.T, archive []byte) *Store {
	for _, name := range []string{"HOME", "XDG_CACHE_HOME", "LocalAppData"} {
		t.Setenv(name, t.TempDir())
	}
	s := &Store{Dir: t.TempDir(), Archives: Archives{t.TempDir(), t.TempDir()}, Platform: "linux_amd64"}
	must(t, fsutil.Write(ArchivePath(s.Archives[0], sumOf(archive)), archive[1:], 0o644)) // so only the second is intact
	must(t, fsutil.Write(ArchivePath(s.Archives[1], sumOf(archive)), archive, 0o644))
	return s
}

func TestModuleFromEitherArchive(t *testing.T) {
	const text = "# locked"
	files := t.TempDir()
	must(t, fsutil.Save(filepath.Join(files, "main.tf"), text))
	content, err := provider.HashDir(files)
	must(t, err)
	tar, err := gzip.NewReader(bytes.NewReader(registry.Files{"module/main.tf": text}.TarGz()))
	must(t, err)
	packed, err := io.ReadAll(tar)
	must(t, err)
	served := registry.Files{"main.tf": text}.Zip()
	locked := fact.ModulePackage{Type: "zip", SHA256: sumOf(served), PackedSHA256: sumOf(packed), Content: content.String()}

	for _, archive := range [][]byte{served, packed} {
		m, err := storeWith(t, archive).Module(t.Context(), stage.RemoteModule{Package: locked}, nil)
		must(t, err)
		dir := filepath.Join(t.TempDir(), "copy")
		must(t, module.Install(m.Archive, m.Package, dir))
		if got := fsutil.Load(filepath.Join(dir, "main.tf")); got != text {
			t.Errorf("the %s has %q", m.Package.Type, got)
		}
	}

	other := registry.Files{"main.tf": "# other"}.Zip()
	locked.SHA256 = sumOf(other)
	s := storeWith(t, other)
	_, err = s.Module(t.Context(), stage.RemoteModule{Package: locked}, nil)
	refusal, _ := errors.AsType[*fact.Error](err)
	onlyLock := []string{filepath.Base(s.moduleEntry(stage.RemoteModule{Package: locked}).newLock().Path())}
	if refusal == nil || refusal.Kind != fact.WrongChecksum || !slices.Equal(fsutil.ListFiles(s.Dir), onlyLock) {
		t.Errorf("other files under the locked SHA-256: %v, and the store has %q", err, fsutil.ListFiles(s.Dir))
	}
}

// export makes the store that of an unpacked bundle.
func (s *Store) export(t *testing.T, archive []byte, mirror stage.Mirror) {
	t.Helper()
	var err error
	s.Exported, err = s.Export(t.Context(), map[string]string{sumOf(archive): ArchivePath(s.Archives[1], sumOf(archive))}, mirror)
	must(t, err)
}

func TestExportedModuleBehindLinks(t *testing.T) {
	files := t.TempDir()
	must(t, fsutil.Save(filepath.Join(files, "main.tf"), "# locked"))
	content, err := provider.HashDir(files)
	must(t, err)
	archive := registry.Files{"main.tf": "# locked"}.Zip()
	locked := stage.RemoteModule{Package: fact.ModulePackage{Type: "zip", SHA256: sumOf(archive), Content: content.String()}}
	s := storeWith(t, archive)
	s.export(t, archive, stage.Mirror{Modules: []stage.RemoteModule{locked}})
	for _, name := range fsutil.ListFiles(s.Dir) { // as cp -rs copies
		link, target := filepath.Join(s.Dir, name), filepath.Join(files, filepath.Base(name))
		must(t, os.Rename(link, target))
		if os.Symlink(target, link) != nil {
			t.Skip("no symbolic links")
		}
	}
	m, err := s.Module(t.Context(), locked, nil)
	must(t, err)
	must(t, module.Install(m.Archive, m.Package, filepath.Join(t.TempDir(), "copy")))

	archive[len(archive)/2] ^= 1
	must(t, os.WriteFile(m.Archive, archive, 0o644))
	if _, err := s.Module(t.Context(), locked, nil); !errors.Is(err, ErrMismatch) {
		t.Errorf("got %v for a changed byte, want %v", err, ErrMismatch)
	}
}

func TestCheckOfExportedProgram(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("no execute permission")
	}
	archive := registry.Files{demoFile: "locked", demoFile + ".txt": "notes"}.Zip()
	s, p := storeWith(t, archive), stage.Package{Source: "acme.dev/acme/demo", Version: "1.0.0", SHA256: sumOf(archive)}
	mirror := stage.Mirror{Packages: []stage.Package{p}}
	s.export(t, archive, mirror)
	must(t, os.Chmod(s.fileOf(p)+".txt", 0o644))
	must(t, s.CheckArchives(t.Context(), mirror, nil))
	must(t, os.Chmod(s.fileOf(p), 0o644))
	if err := s.CheckArchives(t.Context(), mirror, nil); !errors.Is(err, ErrIncomplete) {
		t.Errorf("got %v, want %v", err, ErrIncomplete)
	}
}

func TestEntryWithoutFilesIsUnpackedAgain(t *testing.T) {
	archive := registry.Files{"terraform": "locked"}.Zip()
	s := storeWith(t, archive)
	s.Tool, s.ToolSHA256 = provider.Terraform, sumOf(archive)
	ofNoFiles, err := unpacked.Identity(t.TempDir())
	must(t, err)
	must(t, os.MkdirAll(filepath.Dir(s.Program()), 0o755))
	must(t, fsutil.SaveJSON(filepath.Join(s.toolEntry().dir, stampName), entryStamp{SHA256: s.ToolSHA256, Identity: ofNoFiles}))

	must(t, s.Packages(t.Context(), nil, nil))
	if got := fsutil.Load(s.Program()); got != "locked" {
		t.Errorf("the tool is %q", got)
	}
}

func TestRefillCommandCanBePasted(t *testing.T) {
	const want = "--repository_cache='/cache/$job' "
	if got := (Archives{"/bundle", "/cache/$job"}).howToRefill(); !strings.Contains(got, want) {
		t.Errorf("got %s, want a command with %s", got, want)
	}
}
