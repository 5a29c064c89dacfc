package fsutil

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// DirectoryID returns a text that stays the same when a directory is moved, and that no other directory has, not even a copy or one
// that reuses its inode. It is empty if the file system does not record when a directory was created.
func DirectoryID(dir string) string {
	var s unix.Statx_t
	if err := unix.Statx(unix.AT_FDCWD, dir, 0, unix.STATX_INO|unix.STATX_BTIME, &s); err != nil || s.Btime.Sec <= 0 {
		return ""
	}
	return fmt.Sprintf("%d-%d.%d", s.Ino, s.Btime.Sec, s.Btime.Nsec)
}
