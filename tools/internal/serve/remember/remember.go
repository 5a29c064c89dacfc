// Package remember keeps a value that is derived from files, for as long as those files are unchanged.
//
// It trusts a file as Git's index does: the file has the same fsutil.Identity, and was older than the record. So an edit that restores the
// size and the modification time is noticed. Each record also has the identity of the helper, which the author of a restored CI cache
// cannot know.
package remember

import (
	"encoding/json"
	"errors"
	"io/fs"
	"path/filepath"
	"time"

	"rules_tf_mirror/tools/internal/serve/onpath"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

type record[T any] struct {
	Files map[string]fsutil.Identity `json:"files"` // zero for a missing file
	Value T                          `json:"value"`
}

// Value returns the result of derive, or that of an earlier call with the same key. The key is plain data that has all arguments of derive.
// derive must pass each file or directory to watch before it reads that one. An error is never remembered.
func Value[T any](key any, derive func(watch func(file string)) (T, error)) (T, error) {
	helper, helperErr := onpath.Helper() // another build may derive another value
	note, isLasting := NoteOf(key, helper), helperErr == nil
	if old, isFound := readRecord[T](note, helper); isLasting && isFound && old.holds() {
		return old.Value, nil
	}

	fresh := record[T]{Files: map[string]fsutil.Identity{}}
	watch := func(file string) {
		now := time.Now()
		file, _ = filepath.Abs(file)
		id, err := identityOf(file)
		fresh.Files[file] = id
		isLasting = isLasting && err == nil && id.IsSettled(now)
	}
	watch(helper)
	var err error
	if fresh.Value, err = derive(watch); err == nil && isLasting && fresh.holds() {
		text, _ := json.Marshal(fresh) // plain data always encodes
		note.Write(string(text))
	}
	return fresh.Value, err
}

// readRecord finds only a record that has the helper's identity, since one without it may come from a restored CI cache.
func readRecord[T any](note Note, helper string) (r record[T], isFound bool) {
	if json.Unmarshal([]byte(note.Read()), &r) != nil {
		return r, false
	}
	return r, r.Files[helper] != (fsutil.Identity{})
}

func (r record[T]) holds() bool {
	for file, recorded := range r.Files {
		if id, err := identityOf(file); err != nil || id != recorded {
			return false
		}
	}
	return true
}

// identityOf follows links, as reading the file does.
func identityOf(file string) (fsutil.Identity, error) {
	id, err := fsutil.IdentityOf(file)
	if err == nil && id.IsLink {
		id, err = fsutil.IdentityOf(fsutil.RealPath(file))
	}
	if errors.Is(err, fs.ErrNotExist) {
		return fsutil.Identity{}, nil
	}
	return id, err
}
