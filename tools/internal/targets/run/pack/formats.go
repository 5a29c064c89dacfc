package pack

import (
	"archive/tar"
	"archive/zip"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

// mode lets scripts run. The mode of an input differs between local and remote builds, so it cannot be copied.
const mode = 0o755

// modified is a time that both formats can represent.
var modified = time.Date(2000, time.January, 1, 0, 0, 0, 0, time.UTC)

// compress writes the files below a directory in the format that a file name stands for.
func compress(w io.Writer, dir, name string) error {
	switch {
	case strings.HasSuffix(name, ".tar.gz"):
		return writeTarGz(w, dir)
	case strings.HasSuffix(name, ".zip"):
		return writeZip(w, dir)
	}
	return fmt.Errorf("%s must end with .tar.gz or .zip", name)
}

func writeTarGz(w io.Writer, dir string) error {
	compressed, err := newGzipWriter(w)
	if err != nil {
		return err
	}
	archive := tar.NewWriter(compressed)
	err = copyFiles(dir, func(name string, size int64) (io.Writer, error) {
		return archive, archive.WriteHeader(&tar.Header{Name: name, Size: size, Mode: mode, ModTime: modified})
	})
	if err != nil {
		return err
	}
	if err := archive.Close(); err != nil {
		return err
	}
	return compressed.Close()
}

func writeZip(w io.Writer, dir string) error {
	archive := zip.NewWriter(w)
	archive.RegisterCompressor(zip.Deflate, newDeflateWriter)
	err := copyFiles(dir, func(name string, _ int64) (io.Writer, error) {
		header := &zip.FileHeader{Name: name, Method: zip.Deflate, Modified: modified}
		header.SetMode(mode)
		return archive.CreateHeader(header)
	})
	if err != nil {
		return err
	}
	return archive.Close()
}

// copyFiles copies each file below a directory, in lexical order, to the entry that add creates for it.
func copyFiles(dir string, add func(name string, size int64) (io.Writer, error)) error {
	return fsutil.Walk(dir, func(name string, info fs.FileInfo) error {
		if info.IsDir() {
			return nil
		}
		entry, err := add(name, info.Size())
		if err != nil {
			return err
		}
		file, err := os.Open(filepath.Join(dir, filepath.FromSlash(name)))
		if err != nil {
			return err
		}
		defer file.Close()
		_, err = io.Copy(entry, file)
		return err
	})
}
