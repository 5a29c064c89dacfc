package fetch

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"rules_tf_mirror/tools/internal/format/provider"
)

// widget returns the package acme/widget 1.4.0 for linux_amd64, made of this zip.
func widget(t testing.TB, zip string) Package {
	t.Helper()
	a, err := provider.ParseAddress("registry.acme.dev/acme/widget", provider.Terraform)
	if err != nil {
		t.Fatal(err)
	}
	v, err := provider.ParseVersion("1.4.0")
	if err != nil {
		t.Fatal(err)
	}
	sum, err := provider.FileSHA256(zip)
	if err != nil {
		t.Fatal(err)
	}
	return Package{Source: a, Version: v, Platform: provider.Platform{OS: "linux", Arch: "amd64"}, SHA256: sum}
}

// add copies a zip into the work directory of a target, as a download, and adds it.
func add(t testing.TB, target Target, p Package, zip string) error {
	t.Helper()
	content, err := os.ReadFile(zip)
	if err != nil {
		t.Fatal(err)
	}
	work, release, err := target.Lock(t.Context(), p, func() { t.Error("waits without a reason") })
	if err != nil {
		return err
	}
	defer release()
	return target.Add(t.Context(), p, writeFile(t, filepath.Join(work, "download"), string(content)))
}

// openTarget opens a target that is closed at the end of the test.
func openTarget(t testing.TB, open func(string) (Target, error), dir string) Target {
	t.Helper()
	target, err := open(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { target.Close() })
	return target
}

// TestCache: an entry is where Bazel looks for it. One with other content, which Bazel would believe, is replaced.
func TestCache(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "new", "cache")
	cache, err := OpenCache(dir)
	if err != nil {
		t.Fatal(err)
	}
	zip := writeFile(t, filepath.Join(t.TempDir(), "p.zip"), "a package")
	p := widget(t, zip)
	entry := "content_addressable/sha256/" + p.SHA256 + "/file"
	for _, damaged := range []string{"", "a pack"} {
		if damaged != "" {
			writeFile(t, filepath.Join(dir, entry), damaged)
		}
		if cache.Find(p) {
			t.Errorf("found %q", damaged)
		}
		if err := add(t, cache, p, zip); err != nil {
			t.Error(err)
		}
		if !cache.Find(p) || cache.Path(p) != filepath.Join(dir, entry) {
			t.Errorf("after %q there is no package at %s", damaged, cache.Path(p))
		}
	}
	if err := cache.Close(); err != nil {
		t.Error(err)
	}
	if got := files(t, dir); !maps.Equal(got, map[string]string{entry: "a package"}) {
		t.Errorf("got %v", got)
	}
}

// TestMirror: whatever a killed run, another program or an older package left, the next run makes the package complete.
// A complete one stays in its place, since somebody may run it.
func TestMirror(t *testing.T) {
	t.Parallel()
	zip := writeZip(t, entry{name: executable, content: "new"})
	p := widget(t, zip)
	const path = "registry.acme.dev/acme/widget/1.4.0/linux_amd64"
	complete := openTarget(t, openMirror, t.TempDir())
	if err := add(t, complete, p, zip); err != nil {
		t.Fatal(err)
	}
	hashes, err := os.ReadFile(complete.Path(p) + ".hashes")
	if err != nil {
		t.Fatal(err)
	}
	note := string(hashes)
	type m = map[string]string
	const program, work = path + "/" + executable, path + "/../.tfmirror-linux-amd64"
	for name, test := range map[string]struct {
		before m
		stays  bool
	}{
		"nothing":                       {},
		"killed before the note":        {m{program: "new"}, true},
		"killed while it wrote a note":  {m{program: "new", path + ".hashes": note[:99]}, true},
		"killed while it unpacked":      {m{work + "/package/" + executable: "n"}, false},
		"note without a package":        {m{path + ".hashes": note}, false},
		"another file":                  {m{program: "new", path + "/more": "x", path + ".hashes": note}, false},
		"other content":                 {m{program: "old", path + ".hashes": note}, false},
		"a file in the package's place": {m{path: "old", path + ".hashes": note}, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			for name, content := range test.before {
				writeFile(t, filepath.Join(dir, name), content)
			}
			_ = os.Chmod(filepath.Join(dir, program), 0o755) // if it is there
			mirror := openTarget(t, openMirror, dir)
			if mirror.Find(p) {
				t.Fatal("found a package that is not complete")
			}
			before, _ := identify(mirror.Path(p))
			if err := add(t, mirror, p, zip); err != nil {
				t.Error(err)
			}
			after, err := identify(mirror.Path(p))
			if err != nil || !mirror.Find(p) || os.SameFile(before, after) != test.stays {
				t.Errorf("the package was replaced: %v, %v", !os.SameFile(before, after), err)
			}
			got := slices.Sorted(maps.Keys(files(t, dir)))
			if want := []string{path + ".hashes", path + ".lock", path + "/" + executable}; !slices.Equal(got, want) {
				t.Errorf("got %v, want %v", got, want)
			}
		})
	}
}

// TestNoWayOut: a link in the mirror does not lead a run to another place, and what cannot be a target is an error.
func TestNoWayOut(t *testing.T) {
	t.Parallel()
	dir, elsewhere := t.TempDir(), t.TempDir()
	if err := os.Symlink(elsewhere, filepath.Join(dir, "registry.acme.dev")); err != nil {
		t.Skip(err)
	}
	zip := writeZip(t, entry{name: executable, content: "x"})
	if err := add(t, openTarget(t, openMirror, dir), widget(t, zip), zip); err == nil || len(files(t, elsewhere)) > 0 {
		t.Errorf("got %v, and elsewhere %v", err, files(t, elsewhere))
	}
	for _, open := range []func(string) (Target, error){OpenCache, openMirror} {
		if _, err := open(zip); err == nil {
			t.Error("a file is no target")
		}
	}
}

// TestAbandoned: the work directory of a killed run goes some day, and that of a run which still works stays.
func TestAbandoned(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for name, age := range map[string]time.Duration{
		temporaryPrefix + "old": 2 * abandoned, temporaryPrefix + "new": time.Minute, "other": 2 * abandoned,
	} {
		writeFile(t, filepath.Join(dir, name, "file"), "x")
		if err := os.Chtimes(filepath.Join(dir, name), time.Time{}, time.Now().Add(-age)); err != nil {
			t.Fatal(err)
		}
	}
	openTarget(t, OpenCache, dir)
	got := slices.Sorted(maps.Keys(files(t, dir)))
	if want := []string{temporaryPrefix + "new/file", "other/file"}; !slices.Equal(got, want) {
		t.Errorf("left: %v, want %v", got, want)
	}
}

// identify returns a file's identity for os.SameFile. On Windows, os.Stat would look it up by path at the time of the comparison.
func identify(path string) (os.FileInfo, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return f.Stat()
}
