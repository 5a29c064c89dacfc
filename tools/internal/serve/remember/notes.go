package remember

import (
	"os"
	"path/filepath"
	"sync"
	"time"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/serve/onpath"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// noteLifetime limits the notes on a server that clones anew for each pull request.
const noteLifetime = 30 * 24 * time.Hour

// Note is a text that only saves time, so no failure is reported. It lies in the user's cache. In a checkout, a root module that hashes
// all files below it would see the note change between a plan and its apply, or differ in another job.
type Note struct{ file string } // empty without a writable cache

// NoteOf returns the note for a key, which is plain data. The note need not exist.
func NoteOf(key ...any) Note {
	dir, err := onpath.PrivateDir("remembered")
	if err != nil {
		return Note{}
	}
	return Note{filepath.Join(dir, digest.Of(key...))}
}

// Read returns the empty string if there is no note.
func (n Note) Read() string { return fsutil.Load(n.file) }

var expireOnce sync.Once

// Write replaces the note.
func (n Note) Write(text string) {
	if n.file == "" {
		return
	}
	if !fsutil.Exists(n.file) {
		expireOnce.Do(func() { removeExpired(filepath.Dir(n.file)) })
	}
	_ = fsutil.Save(n.file, text) // on a full disk, each command does the work again
}

func removeExpired(dir string) {
	if info, err := os.Lstat(dir); err == nil && info.IsDir() { // a restored cache may have a link to the user's files
		fsutil.RemoveOlder(dir, noteLifetime)
	}
}
