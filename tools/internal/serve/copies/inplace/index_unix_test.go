//go:build unix

package inplace

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

// settle waits until a file is old enough to be recorded.
func settle(t *testing.T, file string) {
	id, err := fsutil.IdentityOf(file)
	for must(t, err); !id.IsSettled(time.Now()); {
		time.Sleep(5 * time.Millisecond)
	}
}

// planted is a hash that no file of these tests has, so only a reader of the index can return it.
var planted = fmt.Sprintf("%x", sha256.Sum256([]byte("planted")))

func plant(c Copy, hash string) { c.note().Write(strings.Replace(c.note().Read(), hash, planted, 1)) }

// indexed returns a copy whose only file, data, is in its index.
func indexed(t *testing.T) (Copy, Files) {
	c := copyIn(tree{"data": "locked"}.write(t))
	settle(t, c.path("data"))
	files := Fingerprint(c.Dir)
	if names := c.Compare(files).Names(); len(names) > 0 {
		t.Fatalf("%q differ", names)
	}
	return c, files
}

func TestUnchangedFileIsNotRead(t *testing.T) {
	c, files := indexed(t)
	plant(c, files["data"])
	if got := c.Rewritten(files); !maps.Equal(got, Files{"data": planted}) {
		t.Errorf("Rewritten has read the file: %v", got)
	}
	if names := c.Compare(Files{"data": planted}).Names(); len(names) > 0 {
		t.Errorf("Compare has read %q", names)
	}
	c.note().Write(c.note().Read()[:20])
	if names := c.Compare(files).Names(); len(names) > 0 {
		t.Errorf("with a note that is cut off, %q differ", names)
	}
}

func TestEditWithTheSameSizeAndTimeIsNoticed(t *testing.T) {
	for how, edit := range map[string]func(file string) error{
		"in place":     func(file string) error { return os.WriteFile(file, []byte("edited"), 0o644) },
		"from a cache": func(file string) error { return fsutil.Write(file, []byte("edited"), 0o644) },
	} {
		c, files := indexed(t)
		before, err := os.Stat(c.path("data"))
		must(t, err)
		must(t, edit(c.path("data")))
		must(t, os.Chtimes(c.path("data"), time.Time{}, before.ModTime()))
		if got := c.Compare(files).Edited; !slices.Equal(got, []string{"data"}) {
			t.Errorf("%s: the edited files are %q", how, got)
		}
		if got := c.Rewritten(files); !maps.Equal(got, Fingerprint(c.Dir)) {
			t.Errorf("%s: the rewritten files are %v", how, got)
		}
	}
}

// A note that repeats a name has as many entries as the package has files.
func TestDamagedNoteHidesNoFile(t *testing.T) {
	c, files := indexed(t)
	c.note().Write(c.note().Read() + c.note().Read())
	files["script"] = files["data"]
	if got := c.Compare(files).Missing; !slices.Equal(got, []string{"script"}) {
		t.Errorf("the missing files are %q", got)
	}
}

func TestComparisonWithFewerFilesKeepsTheIndex(t *testing.T) {
	c, files := indexed(t)
	plant(c, files["data"])
	must(t, os.WriteFile(c.path("other"), nil, 0o644))
	settle(t, c.path("other"))
	c.Rewritten(Files{"other": planted})
	if got := c.Rewritten(files); !maps.Equal(got, Files{"data": planted}) {
		t.Errorf("Rewritten has read the file again: %v", got)
	}
}

// The names of a directory and of its parent alternate in the order of the index.
func TestFilesAroundASubdirectory(t *testing.T) {
	c := copyIn(tree{"a/a": "1", "a/b/a": "2", "a/c": "3", "b": "4"}.write(t))
	files := Fingerprint(c.Dir)
	for name := range files {
		edited := maps.Clone(files)
		edited[name] = planted
		if got := c.Compare(edited).Names(); !slices.Equal(got, []string{name}) {
			t.Errorf("want only %s to differ, got %q", name, got)
		}
	}
}

func TestNewCopyIsIndexed(t *testing.T) {
	original := Unpacked(tree{"a/data": "locked"}.write(t))
	own, err := original.Duplicate()
	must(t, err)
	settle(t, filepath.Join(own.Dir, "a/data"))
	for _, p := range []Package{own, original} {
		c := copyIn(filepath.Join(t.TempDir(), "copy"))
		_, err := c.Replace(nil, p, c.Dir+".aside")
		must(t, err)
		plant(c, p.Files["a/data"])
		if got := c.Rewritten(p.Files); !maps.Equal(got, Files{"a/data": planted}) {
			t.Errorf("Rewritten has read a file that was just written: %v", got)
		}
		must(t, os.WriteFile(c.path("a/data"), []byte("edited"), 0o644))
		if got := c.Rewritten(p.Files); !maps.Equal(got, Fingerprint(c.Dir)) {
			t.Errorf("after an edit, the rewritten files are %v", got)
		}
	}
}

func TestTrustedDirectoriesShowAddedConfiguration(t *testing.T) {
	for _, added := range []string{"added.tf", "a/b/added.tf", "empty/added.tf", "new/added.tf"} {
		c := copyIn(tree{"main.tf": "", "a/b/main.tf": ""}.write(t))
		c.TrustsDirectories = true
		must(t, os.Mkdir(c.path("empty"), 0o755))
		settle(t, c.path("empty"))
		files := Fingerprint(c.Dir)
		if names := c.Compare(files).Names(); len(names) > 0 {
			t.Fatalf("%q differ", names)
		}
		if got := c.Compare(Files{"main.tf": files["main.tf"]}).Extra; !slices.Equal(got, []string{"a/b/main.tf"}) {
			t.Errorf("for a smaller package, the extra files are %q", got)
		}
		before, err := os.Stat(filepath.Dir(c.path(strings.TrimPrefix(added, "new/"))))
		must(t, err)
		must(t, fsutil.Write(c.path(added), nil, 0o644))
		must(t, os.Chtimes(filepath.Dir(c.path(strings.TrimPrefix(added, "new/"))), time.Time{}, before.ModTime()))
		if got := c.Compare(files).Extra; !slices.Equal(got, []string{added}) {
			t.Errorf("want %s as the extra file, got %q", added, got)
		}
	}
}
