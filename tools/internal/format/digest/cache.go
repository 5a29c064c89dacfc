package digest

import (
	"io/fs"
	"os"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/provider"
)

// Cache hashes a file once, unless it is replaced or written meanwhile. An artifact can have gigabytes. The zero value is
// ready for use by one goroutine.
type Cache struct{ entries map[string]cached }

type cached struct {
	info fs.FileInfo
	sum  string
}

// File is the function File, with the cache.
func (c *Cache) File(file string) string {
	info, err := os.Stat(file)
	if err != nil || !info.Mode().IsRegular() {
		return ""
	}
	sum, _ := c.SHA256(file)
	return sum + info.Mode().String()
}

// SHA256 returns the hash of a file.
func (c *Cache) SHA256(file string) (string, error) {
	file, err := filepath.EvalSymlinks(file)
	if err != nil {
		return "", err
	}
	info, err := os.Stat(file)
	if err != nil {
		return "", err
	}
	if old, found := c.entries[file]; found && isUnchanged(old.info, info) {
		return old.sum, nil
	}
	sum, err := provider.FileSHA256(file)
	if err != nil {
		return "", err
	}
	if c.entries == nil {
		c.entries = map[string]cached{}
	}
	c.entries[file] = cached{info, sum}
	return sum, nil
}

func isUnchanged(old, now fs.FileInfo) bool {
	return os.SameFile(old, now) && old.Size() == now.Size() && old.ModTime().Equal(now.ModTime())
}
