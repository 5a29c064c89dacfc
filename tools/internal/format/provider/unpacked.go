package provider

import (
	"archive/zip"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"path"
	"path/filepath"
	"strings"
	"sync/atomic"
)

// ErrModified says that an unpacked package no longer has the files of its archive.
var ErrModified = errors.New("the unpacked package differs from its archive")

// fileSum is what the table of contents of a zip says about the content of an entry.
type fileSum struct {
	size uint64
	crc  uint32
}

// HashChecked is HashDir for a package that must still match the table of contents of its zip. tail is a file with the end of the
// zip, or all of it. This finds damage and edits, but not a forgery. It ignores names, which file systems may spell in other ways.
//
// sum returns the SHA-256 of a file, and writes the file's content to seen. So the comparison needs no pass of its own.
func HashChecked(dir, tail string, sum func(path string, seen io.Writer) ([]byte, error)) (Hash, error) {
	listed, count, err := readContents(tail)
	if err != nil {
		return Hash{}, fmt.Errorf("%w: %s: %w", ErrModified, filepath.Base(tail), err)
	}
	var found atomic.Int64
	hash, err := HashDirWith(dir, func(path string) ([]byte, error) {
		var seen fileSum
		sha256, err := sum(path, &seen)
		if err != nil {
			return nil, err
		}
		hasNoChecksum := listed[fileSum{size: seen.size}] // the tools accept such entries
		if !listed[seen] && !hasNoChecksum {
			return nil, fmt.Errorf("%w: %q was changed or added", ErrModified, filepath.Base(path))
		}
		found.Add(1)
		return sha256, nil
	})
	if err == nil && found.Load() < int64(count) {
		return Hash{}, fmt.Errorf("%w: a file is missing", ErrModified)
	}
	return hash, err
}

// readContents returns what a zip lists, and how many files that gives on any file system.
func readContents(tail string) (listed map[fileSum]bool, count int, err error) {
	archive, err := zip.OpenReader(tail)
	if err != nil {
		return nil, 0, err
	}
	defer archive.Close()
	listed = map[fileSum]bool{}
	names := map[string]bool{}
	for _, entry := range archive.File {
		if !entry.FileInfo().IsDir() {
			listed[fileSum{entry.UncompressedSize64, entry.CRC32}] = true
			names[strings.ToLower(path.Clean(entry.Name))] = true
		}
	}
	return listed, len(names), nil
}

// Write adds to the content.
func (s *fileSum) Write(content []byte) (int, error) {
	s.size += uint64(len(content))
	s.crc = crc32.Update(s.crc, crc32.IEEETable, content)
	return len(content), nil
}
