package store

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tools/internal/support/checkpoint"
)

// ArchivesDir is the directory of a bundle or a repository cache that has the archives.
const ArchivesDir = "content_addressable"

// Errors for an archive that cannot be used.
var (
	ErrMissing  = errors.New("the archive is missing")
	ErrMismatch = errors.New("checksum mismatch")
)

// Archives are directories with the layout of Bazel's repository cache. They are neither trusted nor written to.
type Archives []string

// ArchivePath returns the place of an archive in such a directory.
func ArchivePath(dir, sha256 string) string {
	return filepath.Join(dir, ArchivesDir, "sha256", sha256, "file")
}

// candidate is a file whose name claims a checksum.
type candidate struct {
	path, sha256 string
	size         int64
}

func (a Archives) find(checksums []string) (found []candidate) {
	for _, dir := range a {
		for _, sum := range checksums {
			path := ArchivePath(dir, sum)
			if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
				found = append(found, candidate{path, sum, info.Size()})
			}
		}
	}
	return found
}

// sizeOf returns 0 for a missing archive.
func (a Archives) sizeOf(e entry) int64 {
	if found := a.find(e.checksums); len(found) > 0 {
		return found[0].size
	}
	return 0
}

func (a Archives) missing(e entry) error {
	return fmt.Errorf("%s: %w: found no readable %s in %s",
		e.name, ErrMissing, ArchivePath("", e.checksums[0]), strings.Join(a, " or "))
}

// CopyVerified copies an archive to a new file, and compares the SHA-256 of the bytes that it has written. Another job may write to a
// shared cache, so only the copy is known to be intact. After an error, the caller removes it.
func CopyVerified(ctx context.Context, from, to, sha256 string) error {
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return err
	}
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return err
	}
	sum, _, err := checkpoint.Copy(ctx, out, from)
	if err := errors.Join(err, out.Close()); err != nil {
		return err
	}
	if found := hex.EncodeToString(sum); found != sha256 {
		return fmt.Errorf("%w: %s has SHA-256 %s, expected %s", ErrMismatch, from, found, sha256)
	}
	return nil
}
