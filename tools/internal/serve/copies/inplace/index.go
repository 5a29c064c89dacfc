package inplace

import (
	"crypto/sha256"
	"encoding/binary"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"rules_tf_mirror/tools/internal/serve/remember"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// index spares reading the unchanged files of a copy, as Git's index does. Its note has the entries in the order of their names. Each is
// the name, a zero byte, the identity of the file, and its SHA-256 in hex.
//
// A hundred copies may have thousands of files each. So the entries stay in a list, and a file costs one lookup and one system call.
type index struct {
	note      remember.Note
	entries   []entry
	isChanged bool
}

type entry struct {
	name  string
	known string // the identity and the hash, or unknown

	packaged   string // what the package has under this name
	isPackaged bool   // false for a file of another package, whose entry stays for the next comparison with that one
}

const (
	identitySize = 5 * 8
	knownSize    = identitySize + 2*sha256.Size
)

// unknown has an identity that no file has.
var unknown = strings.Repeat("\x00", knownSize)

// note returns the place in the user's cache where the copy's index is kept.
func (c Copy) note() remember.Note { return remember.NoteOf("index", c.Dir) }

// openIndex reads the copy's saved index, up to any damage, and adds an entry with an unknown hash for each of files that it lacks. It
// keeps the entries of other packages, and writes nothing.
func (c Copy) openIndex(files Files) *index {
	x := &index{note: c.note(), entries: make([]entry, 0, len(files))}
	var listed int
	for text, previous := x.note.Read(), ""; ; {
		name, rest, _ := strings.Cut(text, "\x00")
		if len(rest) < knownSize || name <= previous { // a name that a damaged note repeats must not count for another file
			break
		}
		e := entry{name: name, known: rest[:knownSize]}
		if e.packaged, e.isPackaged = files[name]; e.isPackaged {
			listed++
		}
		x.entries, text, previous = append(x.entries, e), rest[knownSize:], name
	}
	if listed < len(files) {
		x.add(files)
	}
	return x
}

// add adds an entry with an unknown hash for each of files that has none, and sorts the entries by name.
func (x *index) add(files Files) {
	old := x.entries
	for name, content := range files {
		if _, found := slices.BinarySearchFunc(old, name, func(e entry, name string) int { return strings.Compare(e.name, name) }); !found {
			x.entries = append(x.entries, entry{name: name, known: unknown, packaged: content, isPackaged: true})
		}
	}
	slices.SortFunc(x.entries, func(a, b entry) int { return strings.Compare(a.name, b.name) })
}

// identify calls visit for each entry of the package, in order, unless skips is true for it. id is the identity of the file below top, and
// is not regular for a missing file. isSettled says that the file is regular, and old enough for its identity to be recorded.
func (x *index) identify(top string, skips func(name string) bool, visit func(e *entry, id fsutil.Identity, isSettled bool)) {
	for rest := x.entries; len(rest) > 0; {
		parent, _ := path.Split(rest[0].name)
		before, dir := time.Now(), fsutil.OpenDir(filepath.Join(top, parent))
		for ; len(rest) > 0; rest = rest[1:] {
			e := &rest[0]
			ownParent, base := path.Split(e.name)
			if ownParent != parent {
				break
			}
			if !e.isPackaged || skips(e.name) {
				continue
			}
			id, err := dir.IdentityOf(base)
			if err != nil { // the directory may be searchable, but not readable
				id, _ = fsutil.IdentityOf(filepath.Join(top, e.name))
			}
			visit(e, id, id.IsRegular && id.IsSettled(before))
		}
		dir.Close()
	}
}

// fingerprints calls visit for each file of the index's package that skips does not exclude, in the order of their names. packaged is the
// package's fingerprint, and found that of the copy's file, or "" if that is missing or unreadable. It hashes only the files whose identity
// has changed, and saves the index afterwards.
func (c Copy) fingerprints(x *index, skips func(name string) bool, visit func(name, packaged, found string, id fsutil.Identity)) {
	defer x.save()
	x.identify(c.Dir, skips, func(e *entry, id fsutil.Identity, isSettled bool) {
		if identity := encode(id); id.IsRegular && e.known[:identitySize] == string(identity[:]) {
			visit(e.name, e.packaged, e.known[identitySize:], id)
			return
		}
		found := fingerprintOf(c.path(e.name))
		if isSettled {
			x.record(e, id, found)
		}
		visit(e.name, e.packaged, found, id)
	})
}

// indexBeforeMove saves the index of a package that is about to become the copy, with the hashes that the package already has. So the next
// command need not hash the files. Renaming their directory keeps their identities, and until then nothing else writes to them. It records
// no hash for the copy's own files, or for files that are too young for their identity to be trusted.
func (c Copy) indexBeforeMove(p Package) {
	x := &index{note: c.note()}
	x.add(p.Files)
	x.identify(p.Dir, c.isOwn, func(e *entry, id fsutil.Identity, isSettled bool) {
		if isSettled {
			x.record(e, id, e.packaged)
		}
	})
	x.save()
}

// record stores the identity and the SHA-256 of a file in its entry, and marks the index as changed. It stores nothing for an unreadable
// file, which has no hash.
func (x *index) record(e *entry, id fsutil.Identity, hash string) {
	if identity := encode(id); identitySize+len(hash) == knownSize { // an unreadable file has no hash
		e.known, x.isChanged = string(identity[:])+hash, true
	}
}

// encode returns the device, inode, size and both times of a file, as the index stores them.
func encode(id fsutil.Identity) (identity [identitySize]byte) {
	for i, n := range [...]uint64{id.Device, id.Inode, uint64(id.Size), uint64(id.Modified), uint64(id.Changed)} {
		binary.LittleEndian.PutUint64(identity[8*i:], n)
	}
	return identity
}

// save writes the index to its note, if record has changed any entry.
func (x *index) save() {
	if !x.isChanged {
		return
	}
	var text strings.Builder
	for _, e := range x.entries {
		text.WriteString(e.name + "\x00" + e.known)
	}
	x.note.Write(text.String())
}
