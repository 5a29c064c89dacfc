package registry

import (
	"bytes"
	"compress/gzip"
	"embed"
	"io"
	"sync"
)

// frozenFiles are the archives whose checksums the frozen lockfiles of tests have recorded. They cannot be made again, because releases
// of Go compress differently.
//
//go:embed frozen/*.tar.gz
var frozenFiles embed.FS

// frozenArchives returns those archives by their uncompressed content.
var frozenArchives = sync.OnceValue(func() map[string][]byte {
	archives := map[string][]byte{}
	entries, _ := frozenFiles.ReadDir("frozen") // embedded files can be read
	for _, entry := range entries {
		archive, _ := frozenFiles.ReadFile("frozen/" + entry.Name())
		archives[uncompressed(archive)] = archive
	}
	return archives
})

// preferFrozen returns the frozen archive with the same content, if there is one.
func preferFrozen(archive []byte) []byte {
	if frozen, ok := frozenArchives()[uncompressed(archive)]; ok {
		return bytes.Clone(frozen)
	}
	return archive
}

func uncompressed(archive []byte) string {
	reader, err := gzip.NewReader(bytes.NewReader(archive))
	if err != nil {
		panic(err) // this package has made the archive
	}
	content, err := io.ReadAll(reader)
	if err != nil {
		panic(err)
	}
	return string(content)
}
