//go:build unix

package fsutil

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

const hasChangeTime = true

// IdentityOf does not follow a link.
func IdentityOf(file string) (Identity, error) { return identityAt(unix.AT_FDCWD, file) }

// IdentityIn is IdentityOf for a file of an open directory. It fails for a nil one. It takes half the time, since the
// directory's path is not resolved again.
func IdentityIn(dir *os.File, name string) (Identity, error) { return identityAt(int(dir.Fd()), name) }

func identityAt(dir int, file string) (Identity, error) {
	var stat unix.Stat_t
	err := unix.Fstatat(dir, file, &stat, unix.AT_SYMLINK_NOFOLLOW)
	return Identity{
		Device: uint64(stat.Dev), Inode: stat.Ino, Size: stat.Size, Modified: stat.Mtim.Nano(), Changed: stat.Ctim.Nano(),
		IsRegular: stat.Mode&unix.S_IFMT == unix.S_IFREG, IsExecutable: stat.Mode&unix.S_IXUSR != 0,
	}, err
}

// String has a fixed form, since the stamps of unpacked bundles have its digest.
func (id Identity) String() string {
	return fmt.Sprint(id.Device, id.Inode, id.Size, unix.NsecToTimespec(id.Changed))
}
