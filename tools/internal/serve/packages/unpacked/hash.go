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

// Hash returns the h1: checksum of the package, and fails if it has changed since Bazel unpacked it. It returns p.KnownHash if that is set.
// Hashing a large provider takes seconds, so Hash keeps its result in the user's cache for as long as the files keep their Identity. If
// that cache is unavailable, it hashes the files each time.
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

// Extract unpacks an archive into dir with fetch.Extract. For a provider, it saves the h1: checksum in the user's cache, so that the first
// Package.Hash need not read the files again. A failure to save it is no error.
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

// notePath returns the path of the file in the user's cache that keeps the h1: checksum of dir. Its name depends on the identity of the
// files, so it holds only for the very files that were unpacked, also after Bazel has moved the repository into its cache. It creates that
// file's directory, and fails if it cannot, or if dir cannot be read.
//
// The file is not in the repository, because there it would travel with a vendored or restored copy.
func notePath(repository, dir string) (string, error) {
	files, err := Identity(dir)
	if err != nil {
		return "", err
	}
	notes, err := CacheDir("checked-h1")
	behindLinks := digest.StatDir(dir) // which Identity does not follow
	return filepath.Join(notes, digest.Of(files, behindLinks, digest.Stat(filepath.Join(repository, fetch.ArchiveTail)))), err
}

// HashOnce returns the hash that the file note has. If there is none, it calls compute and saves the result there, as fsutil.Once does. So
// it waits while another process computes the same note. It fails if the saved text is no hash.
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
