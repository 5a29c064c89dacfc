//go:build unix

package fsutil

import (
	"fmt"

	"golang.org/x/sys/unix"
)

const hasChangeTime = true

// IdentityOf does not follow a link.
func IdentityOf(file string) (Identity, error) {
	var stat unix.Stat_t
	err := unix.Lstat(file, &stat)
	return Identity{
		Device: uint64(stat.Dev), Inode: stat.Ino, Size: stat.Size, Modified: stat.Mtim.Nano(), Changed: stat.Ctim.Nano(),
		IsRegular: stat.Mode&unix.S_IFMT == unix.S_IFREG,
	}, err
}

// String has a fixed form, since the stamps of unpacked bundles have its digest.
func (id Identity) String() string {
	return fmt.Sprint(id.Device, id.Inode, id.Size, unix.NsecToTimespec(id.Changed))
}
