package unpacked

import (
	"context"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/fetch"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Hash returns the h1: checksum, and fails if the package has changed since Bazel unpacked it. A large provider takes seconds,
// so the result is kept while the files keep their Identity.
func (p Package) Hash(ctx context.Context) (provider.Hash, error) {
	if p.KnownHash != (provider.Hash{}) {
		return p.KnownHash, nil
	}
	compute := func() (provider.Hash, error) { return fetch.HashUnpacked(ctx, p.PluginDir, p.Dir) }
	note, err := notePath(filepath.Dir(p.PluginDir), p.Dir)
	if err != nil {
		return compute()
	}
	return HashOnce(note, compute)
}

// Extract is fetch.Extract that notes a provider's h1: checksum, so that the first Package.Hash need not read the files again.
func Extract(program, archive, dir string) error {
	hash, err := fetch.Extract(program, archive, dir)
	if err != nil || !strings.HasPrefix(program, "terraform-provider-") {
		return err
	}
	if note, err := notePath(filepath.Dir(archive), dir); err == nil {
		_ = fsutil.Write(note, []byte(hash.String()), 0o600) // it only saves time
	}
	return nil
}

// notePath holds only for the very files that were unpacked, also after Bazel has moved the repository into its cache.
//
// The note is in the user's cache. In the repository, it would travel with a vendored or restored copy.
func notePath(repository, dir string) (string, error) {
	files, err := Identity(dir)
	if err != nil {
		return "", err
	}
	notes, err := CacheDir("checked-h1")
	behindLinks := digest.StatDir(dir) // which Identity does not follow
	return filepath.Join(notes, digest.Of(files, behindLinks, digest.Stat(filepath.Join(repository, fetch.ArchiveTail)))), err
}

// HashOnce is fsutil.Once for a hash.
func HashOnce(note string, compute func() (provider.Hash, error)) (provider.Hash, error) {
	text, err := fsutil.Once(note, func() ([]byte, error) {
		hash, err := compute()
		return []byte(hash.String()), err
	})
	if err != nil {
		return provider.Hash{}, err
	}
	return provider.ParseHash(string(text))
}
