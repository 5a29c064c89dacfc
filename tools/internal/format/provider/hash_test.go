package provider

import (
	"archive/zip"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
)

func TestParseHash(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]Hash{"h1:abc=": {"h1", "abc="}, "h9:a:b:c": {"h9", "a:b:c"}, "zh:": {"zh", ""}} {
		if got, err := ParseHash(text); err != nil || got != want || got.String() != text {
			t.Errorf("%q is read as %#v, %v", text, got, err)
		}
	}
	for _, text := range []string{"", ":x", "abc"} {
		if got, err := ParseHash(text); err == nil {
			t.Errorf("%q is read as %v, want an error", text, got)
		}
	}
}

// entry is one zip entry, or one file of a directory.
type entry struct {
	name, content string
	mode          fs.FileMode
}

func writeZip(t *testing.T, entries ...entry) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "package.zip")
	f, err := os.Create(path)
	must(t, err)
	w := zip.NewWriter(f)
	for _, e := range entries {
		header := &zip.FileHeader{Name: e.name}
		header.SetMode(e.mode | 0o644)
		out, err := w.CreateHeader(header)
		must(t, err)
		if e.content != "" {
			_, err = out.Write([]byte(e.content))
			must(t, err)
		}
	}
	must(t, errors.Join(w.Close(), f.Close()))
	return path
}

func writeDir(t *testing.T, entries ...entry) string {
	t.Helper()
	dir := t.TempDir()
	for _, e := range entries {
		path := filepath.Join(dir, filepath.FromSlash(e.name))
		if strings.HasSuffix(e.name, "/") {
			must(t, os.MkdirAll(path, 0o755))
			continue
		}
		must(t, os.MkdirAll(filepath.Dir(path), 0o755))
		must(t, os.WriteFile(path, []byte(e.content), 0o644))
	}
	return dir
}

// The h1: of a zip, and of what it unpacks to. Entries for directories make a difference.
func TestDirectoryHashes(t *testing.T) {
	t.Parallel()
	const (
		none = "h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU="
		a    = "h1:SkuHSh6XdqUuOP2CoFOCXzCfRhh6gDoPwMZnDGZw52g="
		da   = "h1:tz6z26ZkU8AWAb3FKY2S4JPkJ7hE0zeDWcTLiD4Bqlc="
		link = "h1:kDoVduEkHmGE2xX0sr8RSVpdHcf3SZP09eb0bioJVKc="
		// With entries for directories.
		withD = "h1:6YLgXlaaNPJdMsf3lX7pnjo/D6mDG4hdOV9iiD08Zgg="
		withE = "h1:3gzROuT9aD7lCyr0ewkr+BIlqHwmXwvKDvGwXjSDGDA="
	)
	for name, test := range map[string]struct {
		entries       []entry
		zip, unpacked string
	}{
		"no files":        {nil, none, none},
		"one file":        {[]entry{{name: "a", content: "x"}}, a, a},
		"in a directory":  {[]entry{{name: "d/a", content: "x"}}, da, da},
		"directory entry": {[]entry{{name: "d/"}, {name: "d/a", content: "x"}}, withD, da},
		"empty directory": {[]entry{{name: "e/"}, {name: "a", content: "x"}}, withE, a},
		"link": {
			[]entry{{name: "a", content: "x"}, {name: "l", content: "a", mode: fs.ModeSymlink | 0o777}}, link, link,
		},
	} {
		path := writeZip(t, test.entries...)
		for what, hash := range map[string]func() (Hash, error){
			test.zip + " HashZip":           func() (Hash, error) { return HashZip(path) },
			test.unpacked + " HashUnpacked": func() (Hash, error) { return HashUnpacked(path) },
			test.unpacked + " HashDir":      func() (Hash, error) { return HashDir(writeDir(t, test.entries...)) },
		} {
			if got, err := hash(); err != nil || !strings.HasPrefix(what, got.String()+" ") {
				t.Errorf("%s: got %s, %v, want %s", name, got, err, what)
			}
		}
	}
	if got, err := HashZip(writeZip(t, entry{name: "./a", content: "x"})); err != nil || got.String() == a {
		t.Errorf("the raw names of a zip count: %s, %v", got, err)
	}
	if got, err := HashZip(writeZip(t, entry{name: "a\nb"})); err == nil {
		t.Errorf("a name with a line break: %s, want an error", got)
	}
}

// A link to a file counts as that file. The directory itself may be a link.
func TestHashLinks(t *testing.T) {
	t.Parallel()
	want, err := HashDir(writeDir(t, entry{name: "a", content: "x"}, entry{name: "l", content: "x"}))
	must(t, err)
	for target, works := range map[string]bool{"a": true, "absent": false, t.TempDir(): false} {
		dir, root := writeDir(t, entry{name: "a", content: "x"}), filepath.Join(t.TempDir(), "root")
		if err := errors.Join(os.Symlink(target, filepath.Join(dir, "l")), os.Symlink(dir, root)); err != nil {
			t.Skip(err)
		}
		if got, err := HashDir(root); (err == nil) != works || works && got != want {
			t.Errorf("a link to %s: %s, %v", target, got, err)
		}
	}
}

func TestHashFiles(t *testing.T) {
	t.Parallel()
	page := filepath.Join(writeDir(t, entry{name: "page.zip", content: "x"}), "page.zip")
	sum, err := FileSHA256(page)
	if err != nil || sum != "2d711642b726b04401627ca9fbac32f5c8530fb1903cc4db02258717921a4881" || !IsSHA256(sum) {
		t.Errorf("sha256 %s, %v", sum, err)
	}
	if IsSHA256(strings.ToUpper(sum)) || IsSHA256(sum+"\n") || IsSHA256("") {
		t.Error("a hash in another form is accepted")
	}
	if _, err := HashZip(page); err == nil || !strings.Contains(err.Error(), "not a valid zip file") {
		t.Errorf("a page instead of a zip: %v", err)
	}
	if _, err := FileSHA256(page + "x"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a missing file: %v", err)
	}
}

// The real terraform installs a package and locks the h1: of what it unpacked. A link in the zip becomes a file that holds its target.
func TestHashAgainstTerraform(t *testing.T) {
	t.Parallel()
	terraform := testtools.Terraform(t)
	executable := "terraform-provider-thing_v1.0.0"
	path := writeZip(t, entry{name: executable, content: "#!/bin/sh\n", mode: 0o755}, entry{name: "docs/"},
		entry{name: "docs/a.md", content: "x"}, entry{name: "link", content: executable, mode: fs.ModeSymlink | 0o777})
	want, err := HashUnpacked(path)
	must(t, err)
	mirror := writeDir(t, entry{name: "registry.acme.dev/acme/thing/"})
	name := "terraform-provider-thing_1.0.0_" + runtime.GOOS + "_" + runtime.GOARCH + ".zip"
	must(t, os.Rename(path, filepath.Join(mirror, "registry.acme.dev", "acme", "thing", name)))
	work := writeDir(t, entry{name: "main.tf", content: `terraform {
  required_providers {
    thing = { source = "registry.acme.dev/acme/thing" }
  }
}
`})
	cmd := exec.Command(terraform, "init", "-input=false", "-no-color", "-plugin-dir="+mirror)
	cmd.Dir = work
	cmd.Env = append(os.Environ(), "HOME="+work, "CHECKPOINT_DISABLE=1", "TF_CLI_CONFIG_FILE="+os.DevNull)
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("terraform init: %v\n%s", err, output)
	}
	lock, err := os.ReadFile(filepath.Join(work, ".terraform.lock.hcl"))
	must(t, err)
	if !strings.Contains(string(lock), `"`+want.String()+`"`) {
		t.Errorf("HashUnpacked gives %s, terraform locked\n%s", want, lock)
	}
}
