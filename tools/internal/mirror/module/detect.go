package module

import (
	"bytes"
	"io"
	"os"

	"rules_tf_mirror/tools/internal/format/fact"
)

var magicNumbers = map[string]string{"zip": "PK", "tar.gz": "\x1f\x8b", "tar.xz": "\xfd7zXZ\x00", "tar.bz2": "BZh"}

// detectKind returns the type of an archive whose address does not tell it (R-MOD-6).
func detectKind(archive string) (string, error) {
	file, err := os.Open(archive)
	if err != nil {
		return "", err
	}
	defer file.Close()
	head, err := io.ReadAll(io.LimitReader(file, 8))
	if err != nil {
		return "", err
	}
	for kind, magic := range magicNumbers {
		if bytes.HasPrefix(head, []byte(magic)) {
			return kind, nil
		}
	}
	return "", fact.Errorf(fact.BadResponse, "the package is not a zip, tar.gz, tar.xz or tar.bz2 archive; check for a login page or a proxy")
}
