package store

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/checkpoint"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/shell"
)

// ArchivesDir is the directory of a bundle or a repository cache that has the archives.
const ArchivesDir = "content_addressable"

// Errors for an archive that cannot be used.
var (
	ErrMissing  = errors.New("the archive is missing")
	ErrMismatch = errors.New("checksum mismatch")
)

// Archives are directories with the layout of Bazel's repository cache. They are not trusted, and only Touch changes them. The first
// is the bundle, and the second, if any, is the repository cache.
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

// find returns the regular files that are named after one of the checksums, in the order of the directories. It does not read them.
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

// Touch sets the modification time of the archives with these checksums to now, as Bazel does for each file that it takes from its cache.
// It ignores errors, and values that are no SHA-256.
func (a Archives) Touch(checksums ...string) {
	now := time.Now()
	for _, archive := range a.find(slices.DeleteFunc(slices.Clone(checksums), func(sum string) bool { return !provider.IsSHA256(sum) })) {
		_ = os.Chtimes(archive.path, now, now) // the cache may be read-only
	}
}

// Share replaces file with a hard link to an archive with the checksum sha256, after verifying that archive. It leaves file alone if no
// intact archive is on the same file system. Unlike a symbolic link, a hard link keeps working after the cache is pruned. It reports no
// error, and stops at the first intact archive that it can link.
func (a Archives) Share(ctx context.Context, file, sha256 string) {
	link := file + ".link"
	defer os.Remove(link)
	for _, archive := range a.find([]string{sha256}) {
		if os.Link(archive.path, link) == nil && fsutil.IsRegular(link) && verify(ctx, io.Discard, link, sha256) == nil {
			_ = os.Rename(link, file) // the copy serves as well
			return
		}
		_ = os.Remove(link)
	}
}

// sizeOf returns the size in bytes of the first archive that could fill an entry, or 0 if there is none.
func (a Archives) sizeOf(e entry) int64 {
	if found := a.find(e.checksums); len(found) > 0 {
		return found[0].size
	}
	return 0
}

// missing returns ErrMissing with the name of the entry, and the places where its archive was expected.
func (a Archives) missing(e entry) error {
	return fmt.Errorf("%s: %w: found no readable %s in %s",
		e.name, ErrMissing, ArchivePath("", e.checksums[0]), strings.Join(a, " or "))
}

// check returns nil if some archive of an entry has the size that sizes records for its checksum, or else has that checksum. So it reads
// only an archive of an unexpected size. Otherwise it returns ErrMissing or the error of the verification.
func (a Archives) check(ctx context.Context, e entry, sizes map[string]int64) error {
	problem := a.missing(e)
	for _, archive := range a.find(e.checksums) {
		if size, isRecorded := sizes[archive.sha256]; isRecorded && size == archive.size {
			return nil
		}
		err := verify(ctx, io.Discard, archive.path, archive.sha256)
		if err == nil {
			return nil
		}
		problem = fmt.Errorf("%s: %w", e.name, err)
	}
	return problem
}

// howToRefill returns the advice for a missing or damaged archive: to copy the bundle again, or, if there is a repository cache, the
// command that repairs it. That command needs --force, because Bazel ignores the cache for a repository that its output base already has.
// With `test --build_tests_only` in an rc file, fetch would do nothing.
func (a Archives) howToRefill() string {
	if len(a) < 2 {
		return "Copy the bundle again, or pass --repository_cache with a cache that has its archives"
	}
	return fmt.Sprintf("To repair the cache, run:\n    bazel fetch --force --nobuild_tests_only --repository_cache=%s %s",
		shell.Word(a[1]), hub.Label("bundle"))
}

// CopyVerified copies an archive to the new file to, and returns ErrMismatch unless the copied bytes have the checksum sha256. It creates
// the directories above to, gives the copy the mode 0644, and fails if to exists. Another job may write to a shared cache, so only the copy
// is known to be intact. After an error, the caller has to remove the copy.
func CopyVerified(ctx context.Context, from, to, sha256 string) error {
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return err
	}
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return err
	}
	return errors.Join(verify(ctx, out, from, sha256), out.Chmod(0o644), out.Close()) // whatever the umask is
}

// verify copies the file from to out, and returns ErrMismatch unless its bytes have the checksum sha256. out gets the bytes even then. The
// end of ctx stops the copy.
func verify(ctx context.Context, out io.Writer, from, sha256 string) error {
	sum, _, err := checkpoint.Copy(ctx, out, from)
	if err != nil {
		return err
	}
	if found := hex.EncodeToString(sum); found != sha256 {
		return fmt.Errorf("%w: %s has SHA-256 %s, expected %s", ErrMismatch, from, found, sha256)
	}
	return nil
}
