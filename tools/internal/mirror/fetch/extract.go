package fetch

import (
	"archive/zip"
	"bufio"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"unicode"

	"github.com/klauspost/compress/flate"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/printable"
)

// ErrUnusual says that Extract leaves an archive to Bazel.
var ErrUnusual = errors.New("the archive is not an ordinary zip file")

// IsProvider reports whether the name of a program is that of a provider.
func IsProvider(program string) bool { return strings.HasPrefix(program, ProviderPrefix) }

// Extract does what repository_ctx.extract and the chmod after it do, in less time, and returns the h1: hash of a provider. A
// repository must not depend on which of the two has filled it, so Extract takes only archives that both read in the same way, and
// whose files are executable if their names begin with program. After an error, the caller removes the directory.
func Extract(program, zipPath, dir string) (provider.Hash, error) {
	archive, err := zip.OpenReader(zipPath)
	if err != nil {
		return provider.Hash{}, err
	}
	defer archive.Close()
	return extract(program, &archive.Reader, dir)
}

// ExtractUnverified is Extract for an open archive whose checksum is compared afterwards. A replaced file must not fill the
// disk meanwhile, so it declines one that would unpack to much more than a usual package.
// It reads the table of contents, and then the entries in that order, one read at a time.
func ExtractUnverified(program string, content io.ReaderAt, size int64, dir string) (provider.Hash, error) {
	archive, err := zip.NewReader(content, size)
	if err != nil {
		return provider.Hash{}, err
	}
	const maxRatio, maxNames = 10, 500
	bytesLeft, namesLeft := maxRatio*uint64(size), maxNames
	for _, entry := range archive.File { // an entry cannot be longer than it says: package zip stops there
		if namesLeft -= strings.Count(entry.Name, "/") + 1; namesLeft < 0 || entry.UncompressedSize64 > bytesLeft {
			return provider.Hash{}, ErrUnusual
		}
		bytesLeft -= entry.UncompressedSize64
	}
	return extract(program, archive, dir)
}

func extract(program string, archive *zip.Reader, dir string) (provider.Hash, error) {
	archive.RegisterDecompressor(zip.Deflate, func(r io.Reader) io.ReadCloser { return flate.NewReader(bufio.NewReaderSize(r, chunkSize)) })
	for _, entry := range archive.File {
		isProgram := strings.HasPrefix(path.Clean(entry.Name), program)
		if !isOrdinary(entry) || isProgram && entry.Mode()&0o111 == 0 {
			return provider.Hash{}, fmt.Errorf("%w: it has the entry %s", ErrUnusual, printable.Quote(entry.Name, 100))
		}
	}
	sums, err := extractEntries(archive.File, dir, IsProvider(program))
	if err != nil {
		return provider.Hash{}, err
	}
	hash, err := provider.HashDirWith(fsutil.RealPath(dir), func(file string) ([]byte, error) {
		if sums[file] == nil { // the file system takes docs/ and Docs/ for one directory
			return nil, ErrUnusual
		}
		return sums[file], nil
	})
	if !IsProvider(program) {
		return provider.Hash{}, err
	}
	return hash, err
}

// extractEntries returns the SHA-256 of each file, by its real path. Hashing takes a third of the time, so without isHashed, each is
// that of an empty file.
func extractEntries(entries []*zip.File, dir string, isHashed bool) (map[string][]byte, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(fsutil.RealPath(dir))
	if err != nil {
		return nil, err
	}
	defer root.Close()
	sums := map[string][]byte{}
	for _, entry := range entries {
		name := path.Clean(entry.Name)
		if entry.Mode().IsDir() {
			err = mkdirAll(root, name)
		} else {
			sums[filepath.Join(root.Name(), name)], err = extractFile(entry, root, name, isHashed)
		}
		if err != nil {
			return nil, err
		}
	}
	return sums, root.Chmod(".", 0o755)
}

// isOrdinary is true for a file or directory with an ASCII name and a Unix mode. Zip readers differ on other encodings and systems.
func isOrdinary(entry *zip.File) bool {
	const creatorUnix = 3
	hasMode := entry.CreatorVersion>>8 == creatorUnix && entry.Mode().Perm() != 0
	hasName := isPlain(entry.Name) && !strings.ContainsFunc(entry.Name, func(r rune) bool { return r > unicode.MaxASCII || r == '\\' })
	return hasMode && hasName && entry.Mode().Type()&^fs.ModeDir == 0
}

// extractFile returns the SHA-256 of the file. Package zip checks its size and CRC-32.
func extractFile(entry *zip.File, root *os.Root, name string, isHashed bool) ([]byte, error) {
	if err := mkdirAll(root, path.Dir(name)); err != nil {
		return nil, err
	}
	in, err := entry.Open()
	if err != nil {
		return nil, err
	}
	defer in.Close()
	mode := fs.FileMode(0o644)
	if entry.Mode()&0o111 != 0 {
		mode = 0o755
	}
	out, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return nil, err
	}
	sum := sha256.New()
	writers := []io.Writer{out}
	if isHashed {
		writers = append(writers, sum)
	}
	if err = copyAhead(in, writers...); err == nil {
		err = out.Chmod(mode) // whatever the umask is
	}
	return sum.Sum(nil), errors.Join(err, out.Close())
}
