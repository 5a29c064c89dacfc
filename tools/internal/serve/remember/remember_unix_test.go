//go:build unix

package remember

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/serve/onpath"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// reader remembers the text of a file, and counts how often it reads it.
type reader struct {
	*testing.T
	file  string
	reads int
}

func newReader(t *testing.T) *reader {
	t.Parallel()
	r := &reader{T: t, file: filepath.Join(t.TempDir(), "file")}
	r.must(os.WriteFile(r.file, []byte("first"), 0o644))
	r.settle()
	return r
}

func (r *reader) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

func (r *reader) settle() {
	helper, _ := os.Executable()
	for _, file := range []string{r.file, helper} {
		for id, _ := identityOf(file); !id.IsSettled(time.Now()); {
			time.Sleep(5 * time.Millisecond)
		}
	}
}

func (r *reader) expect(want string, reads int) {
	r.Helper()
	got, err := Value(r.file, func(watch func(string)) (string, error) {
		watch(r.file)
		r.reads++
		return fsutil.Load(r.file), nil
	})
	if got != want || r.reads != reads || err != nil {
		r.Errorf("got %q and %v after %d reads, want %q after %d", got, err, r.reads, want, reads)
	}
}

func TestValueLastsUntilItsFileChanges(t *testing.T) {
	for name, c := range map[string]struct {
		change func(r *reader, modified time.Time)
		want   string
	}{
		"an edit that restores the size and the time": {func(r *reader, modified time.Time) {
			r.must(errors.Join(os.WriteFile(r.file, []byte("other"), 0o644), os.Chtimes(r.file, modified, modified)))
		}, "other"},
		"a restored copy": {func(r *reader, modified time.Time) {
			r.must(errors.Join(fsutil.Write(r.file, []byte("other"), 0o644), os.Chtimes(r.file, modified, modified)))
		}, "other"},
		"a deletion": {func(r *reader, _ time.Time) { r.must(os.Remove(r.file)) }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			r := newReader(t)
			r.expect("first", 1)
			r.expect("first", 1)
			info, err := os.Stat(r.file)
			r.must(err)
			c.change(r, info.ModTime())
			r.expect(c.want, 2)
			r.must(os.WriteFile(r.file, []byte("third"), 0o644))
			r.expect("third", 3)
		})
	}
}

func TestRecordThatLacksTheHelperIsIgnored(t *testing.T) {
	r := newReader(t)
	helper, err := onpath.Helper()
	r.must(err)
	dir, err := onpath.PrivateDir("remembered")
	r.must(err)
	restored := record[string]{Files: map[string]fsutil.Identity{r.file + ".absent": {}}, Value: "restored"}
	r.must(fsutil.SaveJSON(filepath.Join(dir, digest.Of(r.file, helper)), restored))
	r.expect("first", 1)
}

func TestLinkIsFollowed(t *testing.T) {
	r := newReader(t)
	target := r.file
	r.file += ".link"
	r.must(os.Symlink(target, r.file))
	r.expect("first", 1)
	r.expect("first", 1)
	r.must(os.WriteFile(target, []byte("other"), 0o644))
	r.expect("other", 2)
}

func TestNeitherAnErrorNorAFileThatAppearsMeanwhileIsRemembered(t *testing.T) {
	r := newReader(t)
	_, _ = Value(r.file, func(func(string)) (string, error) { return "failed", os.ErrInvalid })
	r.expect("first", 1)

	r.must(os.Remove(r.file))
	_, _ = Value(r.file, func(watch func(string)) (string, error) {
		watch(r.file)
		return "appeared", os.WriteFile(r.file, []byte("appeared"), 0o644)
	})
	r.must(os.Remove(r.file))
	r.expect("", 2)
}

func TestSHA256NoticesAnEditOfALargeFile(t *testing.T) {
	r := newReader(t)
	for _, letter := range []string{"a", "b"} {
		text := []byte(strings.Repeat(letter, worthRemembering))
		r.must(errors.Join(os.WriteFile(r.file, text, 0o644), os.Chtimes(r.file, time.Unix(1, 0), time.Unix(1, 0))))
		r.settle()
		for range 2 {
			if got, err := SHA256(r.file); got != fmt.Sprintf("%x", sha256.Sum256(text)) || err != nil {
				t.Errorf("for %s, got %s and %v", letter, got, err)
			}
		}
	}
}

func TestExpiredNotesAreRemoved(t *testing.T) {
	old, recent := NoteOf(t.Name(), "old"), NoteOf(t.Name(), "recent")
	old.Write("old")
	recent.Write("recent")
	if err := os.Chtimes(old.file, time.Time{}, time.Now().Add(-noteLifetime-time.Hour)); err != nil {
		t.Fatal(err)
	}
	if removeExpired(filepath.Dir(old.file)); old.Read() != "" || recent.Read() != "recent" {
		t.Errorf("the notes are %q and %q", old.Read(), recent.Read())
	}
}
