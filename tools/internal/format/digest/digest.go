// Package digest computes the digests by which a run notices changes. Saved plans record them, so their form is fixed.
package digest

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Of returns a hash of plain data.
func Of(values ...any) string {
	text, _ := json.Marshal(values) // plain data always encodes
	return fmt.Sprintf("%x", sha256.Sum256(text))
}

// File returns the hash and the mode of a regular file. It is empty for anything else.
func File(file string) string { return new(Cache).File(file) }

// StatDir returns a digest of the Stat of each file in and below a directory. It stays when the directory is moved.
func StatDir(dir string) string {
	files := map[string]string{}
	for _, name := range fsutil.ListFiles(dir) {
		files[name] = Stat(filepath.Join(dir, name))
	}
	return Of(files)
}

// Stat returns the size, modification time and mode of a file. It is empty if there is no such file.
func Stat(file string) string {
	info, err := os.Stat(file)
	if err != nil {
		return ""
	}
	return fmt.Sprint(info.Size(), info.ModTime().UnixNano(), info.Mode())
}
