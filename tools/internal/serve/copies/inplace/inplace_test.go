package inplace

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

// tree has the texts of files. "-> TARGET" is a link.
type tree map[string]string

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (files tree) write(t *testing.T) string {
	dir := t.TempDir()
	for name, text := range files {
		file := filepath.Join(dir, name)
		must(t, os.MkdirAll(filepath.Dir(file), 0o755))
		if target, isLink := strings.CutPrefix(text, "-> "); isLink {
			must(t, os.Symlink(target, file))
		} else {
			must(t, os.WriteFile(file, []byte(text), 0o644))
		}
	}
	return dir
}

func read(dir string) tree {
	files := tree{}
	for _, name := range fsutil.ListFiles(dir) {
		files[name] = fsutil.Load(filepath.Join(dir, name))
		if target, err := os.Readlink(filepath.Join(dir, name)); err == nil {
			files[name] = "-> " + target
		}
	}
	return files
}

func expect(t *testing.T, dir string, want tree) {
	t.Helper()
	if got := read(dir); !maps.Equal(got, want) {
		t.Errorf("%s has %v, want %v", dir, got, want)
	}
}

func copyIn(dir string) Copy {
	return Copy{
		Dir:             dir,
		IsConfiguration: func(name string) bool { return strings.HasSuffix(name, ".tf") },
		IsOwn:           func(name string) bool { return strings.Contains(name, "own") },
	}
}

func TestCompare(t *testing.T) {
	files := Fingerprint(tree{"same": "", "edited": "1", "missing": "1", "link": "-> same", "own.tf": "1"}.write(t))
	if files["same"] != "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855" || files["link"] != "link to same" {
		t.Errorf("the format of stamps has changed: %v", files)
	}
	dir := tree{"same": "", "edited": "2", "link": "", "own.tf": "2", "own2.tf": "", "a/more.tf": "", "key.pem": ""}.write(t)
	want := Difference{Edited: []string{"edited", "link"}, Missing: []string{"missing"}, Extra: []string{"a/more.tf"}}
	if diff := cmp.Diff(want, copyIn(dir).Compare(files)); diff != "" {
		t.Error(diff)
	}
}

func TestReplace(t *testing.T) {
	for name, c := range map[string]struct{ old, found, fresh, want, aside tree }{
		"upgrade": {
			old: tree{"a.tf": "1", "gone/b": "1"}, found: tree{"a.tf": "1", "gone/b": "1", "key.pem": "k"},
			fresh: tree{"a.tf": "2", "c/d": "2"}, want: tree{"a.tf": "2", "c/d": "2", "key.pem": "k"},
		},
		"edits": {
			old: tree{"a.zip": "1", "b": "1"}, found: tree{"a.zip": "x", "b": "x", "c.tf": "x"},
			fresh: tree{"a.zip": "1"}, want: tree{"a.zip": "1"}, aside: tree{"a.zip": "x", "b": "x", "c.tf": "x"},
		},
		"the tool's download": {
			found: tree{"a.tf": "1", "b.tf": "0", "key.pem": "k"}, fresh: tree{"a.tf": "1", "b.tf": "1", ".hidden": "1"},
			want: tree{"a.tf": "1", "b.tf": "1", ".hidden": "1", "key.pem": "k"}, aside: tree{"b.tf": "0"},
		},
		"own files": {
			old: tree{"own1.tf": "1", "own2.tf": "1"}, found: tree{"own1.tf": "1", "own2.tf": "x", "own3.tf": "x"},
			fresh: tree{"own1.tf": "2", "own2.tf": "2"}, want: tree{"own1.tf": "2", "own2.tf": "x", "own3.tf": "x"},
		},
		"files become directories": {
			old: tree{"a": "1"}, found: tree{"a": "1", "b": "x"},
			fresh: tree{"a/a": "2", "b/b": "2"}, want: tree{"a/a": "2", "b/b": "2"}, aside: tree{"b": "x"},
		},
		"a directory becomes a file": {
			old: tree{"a/a": "1"}, found: tree{"a/a": "1", "a/b/key.pem": "k"},
			fresh: tree{"a": "2"}, want: tree{"a": "2"}, aside: tree{"a/b/key.pem": "k"},
		},
		"links": {
			old: tree{"a/f": "1"}, found: tree{"a": "-> mine", "b": "-> mine/f", "mine/f": "1"},
			fresh: tree{"a/f": "2", "b": "2"}, want: tree{"a/f": "2", "b": "2", "mine/f": "1"}, aside: tree{"a": "-> mine", "b": "-> mine/f"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := c.found.write(t)
			used := tree{"b": "earlier"}.write(t)
			result, err := copyIn(dir).Replace(Fingerprint(c.old.write(t)), Unpacked(c.fresh.write(t)), used)
			must(t, err)
			expect(t, dir, c.want)
			expect(t, result.AsideDir, c.aside)
			expect(t, used, tree{"b": "earlier"})
			if len(result.SetAside) != len(c.aside) || fsutil.Exists(filepath.Join(dir, "gone")) {
				t.Errorf("set aside %v, or left an empty directory", result.SetAside)
			}
		})
	}
}

func TestCopyIsALink(t *testing.T) {
	mine := tree{"a.tf": "1"}.write(t)
	dir := filepath.Join(tree{"copy": "-> " + mine}.write(t), "copy")
	_, err := copyIn(dir).Replace(Fingerprint(mine), Unpacked(tree{"a.tf": "2"}.write(t)), dir+".aside")
	must(t, err)
	expect(t, mine, tree{"a.tf": "1"})
	expect(t, dir, tree{"a.tf": "2"})
}

func TestHardLinksAndModes(t *testing.T) {
	dir := tree{"a": "1", "run.sh": "1"}.write(t)
	store := t.TempDir()
	must(t, os.Link(filepath.Join(dir, "a"), filepath.Join(store, "a")))
	fresh := tree{"a": "2", "run.sh": "1"}.write(t)
	must(t, os.Chmod(filepath.Join(fresh, "run.sh"), 0o755))
	want := isExecutable(filepath.Join(fresh, "run.sh"))
	_, err := copyIn(dir).Replace(Fingerprint(dir), Unpacked(fresh), dir+".aside")
	must(t, err)
	expect(t, store, tree{"a": "1"})
	if isExecutable(filepath.Join(dir, "run.sh")) != want {
		t.Error("run.sh has kept its mode")
	}
}

func TestOwnFileInTheWayChangesNothing(t *testing.T) {
	found := tree{"a.tf": "1", "net/own.tfstate": "x"}
	dir := found.write(t)
	if _, err := copyIn(dir).Replace(nil, Unpacked(tree{"net": "-> network"}.write(t)), dir+".aside"); !errors.Is(err, ErrInTheWay) {
		t.Errorf("got %v", err)
	}
	expect(t, dir, found)
}

// A killed call leaves some mixture of both packages, the user's files and empty directories.
func TestAnyMixtureIsMended(t *testing.T) {
	names := []string{"a", "a/b", "a/b/c.tf", "a/d", "e.tf", "f", "f/g.tf"}
	for seed := range uint64(100) {
		random := rand.New(rand.NewPCG(seed, 0))
		pick := func(text func(name string) string) tree {
			files := tree{}
			for _, name := range names {
				if content := text(name); content != "" && random.IntN(2) == 0 && !Files(files).hasParentOf(name) {
					files[name] = content
				}
			}
			return files
		}
		version := func(string) string { return fmt.Sprint(random.IntN(2)) }
		old, fresh := pick(version), pick(version)
		found := pick(func(name string) string { return []string{old[name], fresh[name], "mine"}[random.IntN(3)] })
		c := copyIn(found.write(t))
		_ = os.MkdirAll(c.path(names[random.IntN(len(names))]), 0o755) // unless a file is there

		result, err := c.Replace(Fingerprint(old.write(t)), Unpacked(fresh.write(t)), c.Dir+".aside")
		must(t, err)
		if differing := c.Compare(result.Files).Names(); len(differing) > 0 {
			t.Errorf("seed %d: %v differ", seed, differing)
		}
		for name, text := range found {
			kept := []string{read(c.Dir)[name], read(result.AsideDir)[name]}
			if text == "mine" && !slices.Contains(kept, text) {
				t.Errorf("seed %d: %s is lost", seed, name)
			}
			if text != "mine" && !slices.Equal(kept, []string{fresh[name], ""}) {
				t.Errorf("seed %d: %s is left: %q", seed, name, kept)
			}
		}
	}
}

// On a disk that ignores case, a copy keeps the name Files after a release has renamed that directory.
func TestDirectoryInAnotherCase(t *testing.T) {
	dir := tree{"Files/a": "1"}.write(t)
	if !fsutil.Exists(filepath.Join(dir, "files")) {
		t.Skip("the disk does not ignore case")
	}
	_, err := copyIn(dir).Replace(Fingerprint(tree{"files/a": "1"}.write(t)), Unpacked(tree{"files/a": "2"}.write(t)), t.TempDir())
	if must(t, err); fsutil.Load(filepath.Join(dir, "files/a")) != "2" {
		t.Errorf("the copy has %v", read(dir))
	}
}

func TestDetachLeavesOtherNamesAlone(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("the number of links is unknown")
	}
	files := tree{"main.tf": "stored", "run.sh": "stored", "terraform.tfstate": "stored"}
	store, dir := files.write(t), tree{"link": "-> main.tf"}.write(t)
	for name := range files {
		must(t, os.Chmod(filepath.Join(store, name), 0o555))
		must(t, os.Link(filepath.Join(store, name), filepath.Join(dir, name)))
	}
	packaged := Fingerprint(dir)
	must(t, Copy{Dir: dir, IsOwn: func(name string) bool { return name == "terraform.tfstate" }}.Detach(packaged))
	if got := Fingerprint(dir); !maps.Equal(got, packaged) {
		t.Errorf("the copy has %v, want %v", got, packaged)
	}
	for name, staysLinked := range map[string]bool{"main.tf": false, "run.sh": false, "terraform.tfstate": true} {
		stored, err := os.Stat(filepath.Join(store, name))
		must(t, err)
		copied, err := os.Stat(filepath.Join(dir, name))
		must(t, err)
		if isLinked := os.SameFile(stored, copied); isLinked != staysLinked || copied.Mode() != 0o555 || stored.Mode() != 0o555 {
			t.Errorf("%s has the mode %v, and %v in the store. It is linked: %t", name, copied.Mode(), stored.Mode(), isLinked)
		}
	}
}
