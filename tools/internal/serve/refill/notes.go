package refill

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

// note is the stored index of the copy in a directory. It lies in the user's cache. Beside the copies,
// a root module that hashes all files below it would see the note change between a plan and its apply, or differ in another job.
// Without its note, a copy is hashed again, so no failure is reported.
type note struct{ about string }

func (n note) file() (string, error) {
	dir, err := onpath.PrivateDir("copies")
	return filepath.Join(dir, digest.Of(n.about)), err
}

// read returns the empty string if there is no note.
func (n note) read() string {
	file, err := n.file()
	if err != nil {
		return ""
	}
	return fsutil.Load(file)
}

var expireOnce sync.Once

// write replaces the note.
func (n note) write(text string) {
	file, err := n.file()
	if err != nil {
		return
	}
	if !fsutil.Exists(file) {
		expireOnce.Do(func() { removeExpired(filepath.Dir(file)) })
	}
	_ = fsutil.Save(file, text)
}

func removeExpired(dir string) {
	if info, err := os.Lstat(dir); err != nil || !info.IsDir() { // a restored cache may have a link to the user's files
		return
	}
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil && time.Since(info.ModTime()) > noteLifetime {
			_ = os.Remove(filepath.Join(dir, entry.Name()))
		}
	}
}
