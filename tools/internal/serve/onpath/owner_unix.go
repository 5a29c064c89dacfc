//go:build unix

package onpath

import (
	"os"
	"syscall"
)

// isOnlyMine reports whether dir is a directory, not a link, to which no other user can write.
func isOnlyMine(dir string) bool {
	info, err := os.Lstat(dir)
	if err != nil || !info.IsDir() {
		return false
	}
	return int(info.Sys().(*syscall.Stat_t).Uid) == os.Geteuid() && info.Mode().Perm()&0o022 == 0
}
