//go:build unix

package fsutil

import "syscall"

// IsWritable reports whether this user may create files in a directory. os.MkdirAll also succeeds for one on a read-only file system.
func IsWritable(dir string) bool {
	const writeAndSearch = 0x2 | 0x1
	return syscall.Access(dir, writeAndSearch) == nil
}
