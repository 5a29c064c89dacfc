package refill

import (
	"crypto/sha256"
	"encoding/binary"
	"os"
	"path"
	"strings"
	"time"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

// index spares reading the unchanged files of a copy, as Git's index does. Its note has an entry for each file that has been hashed:
// the name, a zero byte, the identity of the file, and its SHA-256 in hex.
type index struct {
	copy      Copy
	entries   map[string]string // the identity and the hash, by name
	isChanged bool
}

const (
	identitySize = 5 * 8
	entrySize    = identitySize + 2*sha256.Size
)

func (c Copy) openIndex() *index {
	text := note{about: c.Dir}.read()
	x := &index{copy: c, entries: make(map[string]string, len(text)/entrySize)}
	for {
		name, rest, _ := strings.Cut(text, "\x00")
		if len(rest) < entrySize {
			return x
		}
		x.entries[name], text = rest[:entrySize], rest[entrySize:]
	}
}

// fingerprints calls visit with the result of fingerprintOf for some files of the copy, in no particular order.
func (c Copy) fingerprints(files Files, skips func(name string) bool, visit func(name, content string, id fsutil.Identity)) {
	byParent := map[string][]string{}
	for name := range files {
		if parent, _ := path.Split(name); !skips(name) {
			byParent[parent] = append(byParent[parent], name)
		}
	}
	x := c.openIndex()
	defer x.save()
	for parent, names := range byParent {
		now := time.Now()
		dir, _ := os.Open(c.path(parent) + "/.") // the dot keeps a named pipe from blocking
		for _, name := range names {
			if id, err := fsutil.IdentityIn(dir, name[len(parent):]); err == nil && id.IsRegular {
				visit(name, x.hash(name, id, now), id)
			} else {
				id, _ = fsutil.IdentityOf(c.path(name)) // a missing file is not regular
				visit(name, fingerprintOf(c.path(name)), id)
			}
		}
		_ = dir.Close()
	}
}

// hash is for a regular file, whose identity was taken after a time.
func (x *index) hash(name string, id fsutil.Identity, after time.Time) string {
	identity := make([]byte, 0, identitySize)
	for _, n := range []uint64{id.Device, id.Inode, uint64(id.Size), uint64(id.Modified), uint64(id.Changed)} {
		identity = binary.LittleEndian.AppendUint64(identity, n)
	}
	if entry := x.entries[name]; entry != "" && entry[:identitySize] == string(identity) {
		return entry[identitySize:]
	}
	content := fingerprintOf(x.copy.path(name))
	if entry := string(identity) + content; len(entry) == entrySize && id.IsSettled(after) { // an unreadable file has no hash
		x.entries[name], x.isChanged = entry, true
	}
	return content
}

func (x *index) save() {
	if !x.isChanged {
		return
	}
	var text strings.Builder
	for name, entry := range x.entries {
		text.WriteString(name + "\x00" + entry)
	}
	note{about: x.copy.Dir}.write(text.String())
}
