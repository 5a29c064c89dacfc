// Package textfile checks the size, encoding and nesting of user files before a parser sees them.
//
// Errors are *fs.PathError or omit the path; they never quote the file, which may contain credentials.
package textfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
)

// Size limits in bytes. The HCL parser needs about a hundred times a file's size in memory. JSON is cheaper to parse,
// and is what generators emit.
const (
	MaxBytes     = 8 << 20
	MaxJSONBytes = 32 << 20
)

// LimitError names the limit that a file exceeds.
type LimitError string

func (e LimitError) Error() string { return string(e) }

// BOM is the UTF-8 byte order mark.
const BOM = "\ufeff"

// Read is os.ReadFile with a size limit: MaxJSONBytes for *.json, otherwise MaxBytes.
func Read(path string) ([]byte, error) {
	limit := MaxBytes
	if strings.HasSuffix(path, ".json") {
		limit = MaxJSONBytes
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, int64(limit)+1))
	if len(text) > limit {
		exceeded := LimitError(fmt.Sprintf("the file exceeds the size limit of %d MiB", limit>>20))
		return nil, &fs.PathError{Op: "read", Path: path, Err: exceeded}
	}
	return text, err
}

// CheckEncoding rejects UTF-16 and UTF-32. Without a byte order mark they are recognized by the zero bytes of the first
// character, which is ASCII in every supported format.
func CheckEncoding(text []byte) error {
	var encoding string
	switch head := string(text[:min(len(text), 4)]); {
	case len(head) < 2, strings.Trim(head, "\x00") == "":
		return nil
	case head == "\xff\xfe\x00\x00", head[1:] == "\x00\x00\x00":
		encoding = "UTF-32LE"
	case head[:2] == "\x00\x00":
		encoding = "UTF-32BE"
	case head[:2] == "\xff\xfe", head[1] == 0:
		encoding = "UTF-16LE"
	case head[:2] == "\xfe\xff", head[0] == 0:
		encoding = "UTF-16BE"
	default:
		return nil
	}
	return fmt.Errorf("the file is encoded as %s; save it as UTF-8", encoding)
}

// CheckEncodingNoBOM is CheckEncoding for a format whose own tool also rejects a UTF-8 byte order mark.
func CheckEncodingNoBOM(text []byte) error {
	if bytes.HasPrefix(text, []byte(BOM)) {
		return errors.New("the file is encoded as UTF-8 with a byte order mark (BOM), which its format forbids; save it without the BOM")
	}
	return CheckEncoding(text)
}

// Line returns the number of the line that contains a byte offset.
func Line(text []byte, offset int) int {
	return 1 + bytes.Count(text[:max(0, min(offset, len(text)))], []byte("\n"))
}
