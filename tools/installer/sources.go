package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"testing/fstest"

	"rules_tf_mirror/tools/internal/format/rulesarchive"
)

const (
	archivePrefix = moduleName + "-"
	archiveSuffix = ".tar.gz"
)

// sources are the files of this module that a workspace needs.
type sources struct {
	files  fstest.MapFS
	digest string // of those that the helper is compiled from
}

func readSources(checkout fs.FS) (sources, error) {
	read, err := rulesarchive.ReadSources(checkout)
	s := sources{fstest.MapFS{}, read.Digest()}
	for name, content := range read {
		s.files[name] = &fstest.MapFile{Data: content, Mode: 0o644}
	}
	return s, err
}

func (s sources) names() []string { return slices.Sorted(maps.Keys(s.files)) }

// archive is a tar.gz of the sources.
type archive []byte

// pack returns an archive whose bytes depend on no time, owner or file mode.
func (s sources) pack() (archive, error) {
	var data bytes.Buffer
	compressed := gzip.NewWriter(&data)
	entries := tar.NewWriter(compressed)
	for _, name := range s.names() {
		content := s.files[name].Data
		if err := entries.WriteHeader(&tar.Header{Name: name, Mode: 0o644, Size: int64(len(content))}); err != nil {
			return nil, err
		}
		if _, err := entries.Write(content); err != nil {
			return nil, err
		}
	}
	if err := entries.Close(); err != nil {
		return nil, err
	}
	if err := compressed.Close(); err != nil {
		return nil, err
	}
	return data.Bytes(), nil
}

// name depends on the content, so that an upload never replaces the archive of an older commit. Its word "source" tells the next
// installer that the workspace runs a release without editions; see archiveWithEditions.
func (a archive) name() string {
	sum := sha256.Sum256(a)
	return fmt.Sprintf("%ssource-%x%s", archivePrefix, sum[:6], archiveSuffix)
}

func (a archive) integrity() string {
	sum := sha256.Sum256(a)
	return "sha256-" + base64.StdEncoding.EncodeToString(sum[:])
}
