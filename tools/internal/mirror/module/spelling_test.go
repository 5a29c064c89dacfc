package module_test

import (
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/mod/sumdb/dirhash"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
)

// These tests expect the same on every disk. Only one that ignores case, as in CI on macOS, merges the names.

// hashOf returns the content hash of files without a disk.
func hashOf(t testing.TB, files registry.Files) string {
	contents := map[string]string{}
	for name, text := range files {
		contents[strings.TrimRight(name, "*@")] = text
	}
	hash, err := dirhash.Hash1(slices.Collect(maps.Keys(contents)), func(name string) (io.ReadCloser, error) {
		return io.NopCloser(strings.NewReader(contents[name])), nil
	})
	must(t, err)
	return hash
}

// publish returns sources with some files: an archive, a Git host's archive, and a commit that the helper packs.
func publish(w *moduletest.World, name string, files registry.Files) []string {
	w.Host("github.com").Repository("acme/" + name).Commit(files)
	repository := w.Host("git.acme.dev").Repository("acme/" + name)
	repository.Commit(files)
	return []string{
		w.Host("files.acme.dev").File("/"+name+".zip", files.Zip()),
		"git::https://github.com/acme/" + name + ".git",
		"git::" + repository.URL(),
	}
}

func ignoresCase(t testing.TB) bool {
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "a"), nil, 0o644))
	_, err := os.Stat(filepath.Join(dir, "A"))
	return err == nil
}

// The hash treats a symbolic link in a repository as a file that contains the link's target.
func TestTwoSpellingsHaveOneHash(t *testing.T) {
	w := moduletest.New(t, provider.Terraform)
	for name, files := range map[string]registry.Files{
		"files":       {"README.md": "upper", "readme.md*": "lower"},
		"directories": {"Docs/a.md": "a", "docs/b.md": "b"},
		"unicode":     {"caf\u00e9.md": "composed", "cafe\u0301.md": "decomposed"},
		"link-first":  {"README.md@": "readme.md", "readme.md": "text"},
		"link-last":   {"README.md": "text", "readme.md@": "README.md"},
		"file-first":  {"LICENSE": "text", "license/third-party": "more"},
		"file-last":   {"License/third-party": "more", "license": "text"},
	} {
		files["main.tf"] = "# " + name
		for _, source := range publish(w, name, files) {
			p := w.Package(source)
			if want := hashOf(t, files); p.Content != want {
				t.Errorf("%s has %s, want %s", source, p.Content, want)
			}
			if hasURL := p.DownloadURL != ""; hasURL == strings.Contains(source, "git.acme.dev") {
				t.Errorf("%s: recorded %+v", source, p)
			}
			dir, sha256 := install(w, source, p)
			if text, _ := os.ReadFile(filepath.Join(dir, "main.tf")); sha256 != p.SHA256 || string(text) != files["main.tf"] {
				t.Errorf("%s is fetched as %s with %q, want %s", source, sha256, snapshot(t, dir), p.SHA256)
			}
		}
	}
}

func TestTwoSpellingsInSubmodule(t *testing.T) {
	w := moduletest.New(t, provider.Terraform)
	host := w.Host("git.acme.dev")
	const gitmodules = "[submodule \"part\"]\n path = part\n url = ../part.git\n"
	repository := host.Repository("acme/net")
	repository.Commit(registry.Files{
		"main.tf": "", ".gitmodules": gitmodules, "part/": host.Repository("acme/part").Commit(registry.Files{"A.md": "1", "a.md": "2"}),
	})
	want := hashOf(t, registry.Files{"main.tf": "", ".gitmodules": gitmodules, "part/A.md": "1", "part/a.md": "2"})
	if got := w.Package("git::" + repository.URL()).Content; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestTwoSpellingsOfConfiguration(t *testing.T) {
	w := moduletest.New(t, provider.Terraform)
	for name, files := range map[string]registry.Files{
		"files":       {"Main.tf": "", "main.tf": "# other"},
		"extension":   {"main.TF": "", "main.tf": "# other"},
		"directories": {"main.tf": "", "Net/a.tf": "", "net/b.tf": ""},
	} {
		for _, source := range publish(w, name, files) {
			w.Refuses(source, fact.BadResponse, "ignores case")
		}

		// What is locked already keeps working where the disk has both.
		source := publish(w, name+"-locked", files)[0]
		locked := fact.ModulePackage{DownloadURL: source, Type: "zip", SHA256: sum(files.Zip()), Content: hashOf(t, files)}
		w.Facts.Set(fact.ModulePackageKey(source), locked)
		errLock := w.Resolve([]string{source}, moduletest.Again).Answers[0].Err
		archive := filepath.Join(t.TempDir(), "module.zip")
		must(t, os.WriteFile(archive, files.Zip(), 0o644))
		errInstall := module.Extract(archive, locked, filepath.Join(t.TempDir(), "module"))
		if stops := ignoresCase(t); (errLock != nil) != stops || (errInstall != nil) != stops {
			t.Errorf("%s: locking: %v; installing: %v", name, errLock, errInstall)
		}
	}
}

// An earlier release hashed the one file that its disk had kept.
func TestFactWithMergedSpellings(t *testing.T) {
	if !ignoresCase(t) {
		t.Skip("such a fact never worked on a case-sensitive disk")
	}
	w := moduletest.New(t, provider.Terraform)
	files := registry.Files{"main.tf": "", "README.md": "upper", "readme.md": "lower"}
	sources := publish(w, "net", files)
	for source, kept := range map[string]string{sources[0]: "README.md", sources[2]: "readme.md"} {
		want := w.Package(source)
		earlier := want
		earlier.Content = hashOf(t, registry.Files{"main.tf": "", kept: "lower"})
		if earlier.Commit != "" {
			earlier.SHA256 = sum(nil)
		}
		install(w, source, earlier)
		w.Facts.Set(fact.ModulePackageKey(source), earlier)
		if a := w.Resolve([]string{source}, moduletest.Again).Answers[0]; !a.Repaired || w.Package(source) != want {
			t.Errorf("%s: %+v, want %+v (%v)", source, w.Package(source), want, a.Err)
		}
	}
}
