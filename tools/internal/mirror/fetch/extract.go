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

// Extract does what Bazel's repository_ctx.extract does, in less time, and returns the h1: hash of the new directory. A repository
// must not depend on which of the two has filled it, so Extract takes only archives that both read in the same way.
// After an error, the caller removes the directory.
func Extract(zipPath, dir string) (provider.Hash, error) {
	archive, err := zip.OpenReader(zipPath)
	if err != nil {
		return provider.Hash{}, err
	}
	defer archive.Close()
	archive.RegisterDecompressor(zip.Deflate, func(r io.Reader) io.ReadCloser { return flate.NewReader(bufio.NewReaderSize(r, chunkSize)) })
	for _, entry := range archive.File {
		if !isOrdinary(entry) {
			return provider.Hash{}, fmt.Errorf("%w: it has the entry %s", ErrUnusual, printable.Quote(entry.Name, 100))
		}
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return provider.Hash{}, err
	}
	dir = fsutil.RealPath(dir)
	sums := map[string][]byte{}
	for _, entry := range archive.File {
		file := filepath.Join(dir, path.Clean(entry.Name))
		if entry.Mode().IsDir() {
			err = os.MkdirAll(file, 0o755)
		} else {
			sums[file], err = extractFile(entry, file)
		}
		if err != nil {
			return provider.Hash{}, err
		}
	}
	return provider.HashDirWith(dir, func(file string) ([]byte, error) {
		if sums[file] == nil { // the file system takes docs/ and Docs/ for one directory
			return nil, ErrUnusual
		}
		return sums[file], nil
	})
}

// isOrdinary is true for a file or directory with an ASCII name and a Unix mode. Zip readers differ on other encodings and systems.
func isOrdinary(entry *zip.File) bool {
	const creatorUnix = 3
	hasMode := entry.CreatorVersion>>8 == creatorUnix && entry.Mode().Perm() != 0
	hasName := isPlain(entry.Name) && !strings.ContainsFunc(entry.Name, func(r rune) bool { return r > unicode.MaxASCII })
	return hasMode && hasName && entry.Mode().Type()&^fs.ModeDir == 0
}

// extractFile returns the SHA-256 of the file. Package zip checks its size and CRC-32.
func extractFile(entry *zip.File, file string) ([]byte, error) {
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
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
	out, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return nil, err
	}
	sum := sha256.New()
	if err = copyAhead(io.MultiWriter(sum, out), in); err == nil {
		err = out.Chmod(mode) // whatever the umask is
	}
	return sum.Sum(nil), errors.Join(err, out.Close())
}

const chunkSize = 1 << 20

// copyAhead is io.Copy that reads the next chunk while it writes one, so that inflating has a processor to itself.
func copyAhead(out io.Writer, in io.Reader) error {
	reader, writer := io.Pipe()
	defer reader.Close()
	go func() {
		chunks := bufio.NewWriterSize(writer, chunkSize)
		_, err := chunks.ReadFrom(in)
		if err == nil {
			err = chunks.Flush()
		}
		writer.CloseWithError(err)
	}()
	_, err := io.CopyBuffer(out, reader, make([]byte, chunkSize))
	return err
}
