//go:build unix

package refill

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

// indexed returns a copy whose only file, data, is in its index.
func indexed(t *testing.T) (Copy, Files) {
	c := copyIn(tree{"data": "locked"}.write(t))
	id, err := fsutil.IdentityOf(c.path("data"))
	for must(t, err); !id.IsSettled(time.Now()); {
		time.Sleep(5 * time.Millisecond)
	}
	files := Fingerprint(c.Dir)
	if names := c.Compare(files).Names(); len(names) > 0 {
		t.Fatalf("%q differ", names)
	}
	return c, files
}

// Only a reader of the index can return a hash that the file does not have.
func TestUnchangedFileIsNotRead(t *testing.T) {
	c, files := indexed(t)
	n, planted := note{about: c.Dir}, fmt.Sprintf("%x", sha256.Sum256(nil))
	n.write(strings.Replace(n.read(), files["data"], planted, 1))
	if got := c.Rewritten(files); !maps.Equal(got, Files{"data": planted}) {
		t.Errorf("Rewritten has read the file: %v", got)
	}
	if names := c.Compare(Files{"data": planted}).Names(); len(names) > 0 {
		t.Errorf("Compare has read %q", names)
	}
	n.write(n.read()[:20])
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

func TestExpiredNotesAreRemoved(t *testing.T) {
	old, recent := note{about: t.TempDir()}, note{about: t.TempDir()}
	old.write("old")
	recent.write("recent")
	file, err := old.file()
	must(t, err)
	must(t, os.Chtimes(file, time.Time{}, time.Now().Add(-noteLifetime-time.Hour)))
	if removeExpired(filepath.Dir(file)); old.read() != "" || recent.read() != "recent" {
		t.Errorf("the notes are %q and %q", old.read(), recent.read())
	}
}
