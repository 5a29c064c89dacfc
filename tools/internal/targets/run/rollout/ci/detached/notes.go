package detached

import (
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"os"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

const (
	reserveFile = "reserve"
	reserveSize = 16 << 20
)

// Reserve sets disk space aside until Release.
func (d Dir) Reserve() error {
	filler := make([]byte, reserveSize)
	rand.Read(filler) // a file system may compress zeros
	return os.WriteFile(d.path(reserveFile), filler, 0o600)
}

// Release frees the space of Reserve, if there still is any.
func (d Dir) Release() { _ = os.Remove(d.path(reserveFile)) }

func (d Dir) notePath(text string) string {
	return d.path(fmt.Sprintf("note-%x", sha256.Sum256([]byte(text))))
}

// Note lets the steps know that the process has dealt with a text. Only its digest is stored.
func (d Dir) Note(text string) error { return os.WriteFile(d.notePath(text), nil, 0o600) }

// HasNote reports whether Note was called with a text.
func (d Dir) HasNote(text string) bool { return fsutil.Exists(d.notePath(text)) }
