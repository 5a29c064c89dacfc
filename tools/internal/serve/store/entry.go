package store

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"

	"golang.org/x/sync/errgroup"

	"rules_tf_mirror/tools/internal/serve/unpacked"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

const (
	stampName   = "package.json"
	filesName   = "mirror"
	archiveName = "archive"
)

// entry is the tool, a provider or a module.
type entry struct {
	name      string // for messages
	dir       string
	checksums []string // of the archives that can fill it

	// unpack makes the directory files from a verified archive, beside which it may leave anything.
	unpack func(ctx context.Context, archive, sha256, files string) error
}

type stamp struct {
	SHA256   string `json:"sha256"`
	Identity string `json:"identity"`
}

func (e entry) readStamp() (s stamp) {
	if file := filepath.Join(e.dir, stampName); fsutil.IsRegular(file) { // a link would lead the wrapper to other files
		fsutil.LoadJSON(file, &s)
	}
	return s
}

func (e entry) isIntact() bool {
	files := filepath.Join(e.dir, filesName)
	if len(fsutil.ListFiles(files)) == 0 { // all empty directories have one identity, which a restored stamp can name
		return false
	}
	recorded := e.readStamp()
	identity, err := unpacked.Identity(files)
	return err == nil && identity == recorded.Identity && slices.Contains(e.checksums, recorded.SHA256)
}

// fillAll begins with the largest archive, so that the others are unpacked beside it.
func (s *Store) fillAll(ctx context.Context, entries []entry) error {
	entries = slices.DeleteFunc(entries, entry.isIntact)
	slices.SortFunc(entries, func(a, b entry) int { return cmp.Compare(s.Archives.sizeOf(b), s.Archives.sizeOf(a)) })
	var group errgroup.Group
	group.SetLimit(runtime.GOMAXPROCS(0))
	for _, e := range entries {
		group.Go(func() error { return s.explain(e, s.fill(ctx, e)) })
	}
	return group.Wait()
}

// fill unpacks an entry, unless a parallel command does. The old files go first, so that no link leads to them after a failure.
func (s *Store) fill(ctx context.Context, e entry) error {
	if err := os.MkdirAll(s.Dir, 0o755); err != nil {
		return err
	}
	release, err := fsutil.Lock(ctx, e.dir+".lock", func() {})
	if err != nil {
		return err
	}
	defer release()
	if e.isIntact() {
		return nil
	}
	if err := os.RemoveAll(e.dir); err != nil {
		return err
	}
	err = s.Archives.missing(e)
	for _, archive := range s.Archives.find(e.checksums) {
		if err = e.fillFrom(ctx, archive); err == nil {
			break
		}
	}
	return err
}

// fillFrom makes the entry appear whole. The scratch directory has a fixed name, so the next command removes that of a killed one.
func (e entry) fillFrom(ctx context.Context, archive candidate) error {
	scratch := e.dir + ".new"
	if err := os.RemoveAll(scratch); err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	verified, dir := filepath.Join(scratch, archiveName), filepath.Join(scratch, "entry")
	if err := CopyVerified(ctx, archive.path, verified, archive.sha256); err != nil {
		return err
	}
	if err := e.unpack(ctx, verified, archive.sha256, filepath.Join(dir, filesName)); err != nil {
		return err
	}
	identity, err := unpacked.Identity(filepath.Join(dir, filesName))
	if err != nil {
		return err
	}
	text, _ := json.Marshal(stamp{archive.sha256, identity}) // strings always encode
	if err := fsutil.Write(filepath.Join(dir, stampName), text, 0o644); err != nil {
		return err
	}
	return os.Rename(dir, e.dir)
}

func (s *Store) explain(e entry, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, ErrMissing):
		return fmt.Errorf("%w.\n%s", err, s.Archives.howToRefill())
	case errors.Is(err, ErrMismatch):
		return fmt.Errorf("%s: %w.\nThat file was cut or replaced. %s", e.name, err, s.Archives.howToRefill())
	case fsutil.IsDisk(err):
		return fmt.Errorf("cannot unpack %s: %w.\nCheck the permissions and the free space. You can delete %s, "+
			"or set XDG_CACHE_HOME or HOME to another directory", e.name, err, s.Dir)
	}
	return fmt.Errorf("%s: %w", e.name, err)
}
