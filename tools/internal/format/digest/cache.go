package digest

import (
	"os"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Cache hashes a file once, unless it is replaced or written meanwhile. An artifact can have gigabytes. The zero value is
// ready for use by one goroutine.
type Cache struct{ entries map[string]cached }

type cached struct {
	identity fsutil.Identity
	sum      string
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
	identity, err := fsutil.IdentityOf(file)
	if err != nil {
		return "", err
	}
	if old, found := c.entries[file]; found && old.identity == identity {
		return old.sum, nil
	}
	sum, err := provider.FileSHA256(file)
	if err != nil {
		return "", err
	}
	if c.entries == nil {
		c.entries = map[string]cached{}
	}
	c.entries[file] = cached{identity, sum}
	return sum, nil
}
