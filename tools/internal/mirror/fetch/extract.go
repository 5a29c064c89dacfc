package fetch

import (
	"archive/zip"
	"bufio"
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

	"rules_tf_mirror/tools/internal/support/printable"
)

// ErrUnusual says that Extract leaves an archive to Bazel.
var ErrUnusual = errors.New("the archive is not an ordinary zip file")

// Extract does what Bazel's repository_ctx.extract does, in less time. A repository must not depend on which of the two has filled it,
// so Extract takes only archives that both read in the same way. After an error, the caller removes the directory.
func Extract(zipPath, dir string) error {
	archive, err := zip.OpenReader(zipPath)
	if err != nil {
		return err
	}
	defer archive.Close()
	archive.RegisterDecompressor(zip.Deflate, func(r io.Reader) io.ReadCloser { return flate.NewReader(bufio.NewReaderSize(r, chunkSize)) })
	for _, entry := range archive.File {
		if !isOrdinary(entry) {
			return fmt.Errorf("%w: it has the entry %s", ErrUnusual, printable.Quote(entry.Name, 100))
		}
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	for _, entry := range archive.File {
		file := filepath.Join(dir, path.Clean(entry.Name))
		if entry.Mode().IsDir() {
			err = os.MkdirAll(file, 0o755)
		} else {
			err = extractFile(entry, file)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// isOrdinary is true for a file or directory with an ASCII name and a Unix mode. Zip readers differ on other encodings and systems.
func isOrdinary(entry *zip.File) bool {
	const creatorUnix = 3
	hasMode := entry.CreatorVersion>>8 == creatorUnix && entry.Mode().Perm() != 0
	hasName := isPlain(entry.Name) && !strings.ContainsFunc(entry.Name, func(r rune) bool { return r > unicode.MaxASCII })
	return hasMode && hasName && entry.Mode().Type()&^fs.ModeDir == 0
}

// extractFile relies on package zip to check the size and the CRC-32.
func extractFile(entry *zip.File, file string) error {
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	in, err := entry.Open()
	if err != nil {
		return err
	}
	defer in.Close()
	mode := fs.FileMode(0o644)
	if entry.Mode()&0o111 != 0 {
		mode = 0o755
	}
	out, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	if err = copyAhead(out, in); err == nil {
		err = out.Chmod(mode) // whatever the umask is
	}
	return errors.Join(err, out.Close())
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
