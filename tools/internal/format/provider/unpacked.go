package provider

import (
	"archive/zip"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path"
	"path/filepath"
	"strings"

	"golang.org/x/mod/sumdb/dirhash"
)

// ErrModified says that an unpacked package no longer has the files of its archive.
var ErrModified = errors.New("the unpacked package differs from its archive")

// fileSum is what the table of contents of a zip says about the content of an entry.
type fileSum struct {
	size uint64
	crc  uint32
}

// CheckUnpacked compares a directory with the table of contents of its zip. tail is a file with the end of the zip, or all of it.
// This finds damage and edits, but not a forgery. It ignores names, which file systems may spell in other ways.
func CheckUnpacked(ctx context.Context, dir, tail string) error {
	archive, err := zip.OpenReader(tail)
	if err != nil {
		return fmt.Errorf("%w: %s: %w", ErrModified, filepath.Base(tail), err)
	}
	defer archive.Close()
	listed := map[fileSum]bool{}
	names := map[string]bool{}
	for _, entry := range archive.File {
		if !entry.FileInfo().IsDir() {
			listed[fileSum{entry.UncompressedSize64, entry.CRC32}] = true
			names[strings.ToLower(path.Clean(entry.Name))] = true
		}
	}
	if dir, err = filepath.EvalSymlinks(dir); err != nil {
		return err
	}
	files, err := dirhash.DirFiles(dir, "")
	if err != nil {
		return err
	}
	for _, name := range files {
		sum, err := sumOf(ctx, filepath.Join(dir, name))
		if err != nil {
			return err
		}
		hasNoChecksum := listed[fileSum{size: sum.size}] // the tools accept such entries
		if !listed[sum] && !hasNoChecksum {
			return fmt.Errorf("%w: %q was changed or added", ErrModified, name)
		}
	}
	if len(files) < len(names) {
		return fmt.Errorf("%w: a file is missing", ErrModified)
	}
	return nil
}

func sumOf(ctx context.Context, path string) (fileSum, error) {
	file, err := os.Open(path)
	if err != nil {
		return fileSum{}, err
	}
	defer file.Close()
	defer context.AfterFunc(ctx, func() { file.Close() })() // ends the copying
	crc := crc32.NewIEEE()
	size, err := io.Copy(crc, file)
	return fileSum{uint64(size), crc.Sum32()}, err
}
