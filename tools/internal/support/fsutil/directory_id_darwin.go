package fsutil

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// DirectoryID is described in directory_id_linux.go.
func DirectoryID(dir string) string {
	var s unix.Stat_t
	if err := unix.Stat(dir, &s); err != nil || s.Btim.Sec <= 0 {
		return ""
	}
	return fmt.Sprintf("%d-%d.%d", s.Ino, s.Btim.Sec, s.Btim.Nsec)
}
