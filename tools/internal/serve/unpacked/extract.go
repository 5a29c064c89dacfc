package unpacked

import (
	"context"
	"os"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/fetch"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Extract is fetch.Extract that notes a provider's h1: checksum, so that the first Package.Hash need not read the files again.
//
// The note is in the user's cache. In the repository, it would travel with a vendored or restored copy.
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
func notePath(repository, dir string) (string, error) {
	files, err := Identity(dir)
	if err != nil {
		return "", err
	}
	notes, err := CacheDir("extracted-h1")
	return filepath.Join(notes, digest.Of(files, digest.File(filepath.Join(repository, fetch.ArchiveTail)))), err
}

// notedOrComputedHash uses up the note of Extract, or reads the files if they have none.
func (p Package) notedOrComputedHash(ctx context.Context) (provider.Hash, error) {
	if note, err := notePath(filepath.Dir(p.PluginDir), p.Dir); err == nil {
		defer os.Remove(note)
		if hash, err := provider.ParseHash(fsutil.Load(note)); err == nil {
			return hash, nil
		}
	}
	return fetch.HashUnpacked(ctx, p.PluginDir, p.Dir)
}
