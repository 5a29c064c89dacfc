//go:build unix

package fsutil

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// HasChangeTime says that an Identity can be settled.
const HasChangeTime = true

// IdentityOf does not follow a link.
func IdentityOf(file string) (Identity, error) { return identityAt(unix.AT_FDCWD, file) }

// OpenedDir takes the identities of a directory's files in half the time of IdentityOf, since its path is resolved only once.
type OpenedDir struct{ descriptor int }

// OpenDir avoids os.Open, which takes five more system calls. If it fails, so does the result's IdentityOf.
func OpenDir(dir string) OpenedDir {
	descriptor, _ := unix.Open(dir, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0) // which is -1 after an error
	return OpenedDir{descriptor}
}

// IdentityOf takes the name of a file in the directory.
func (d OpenedDir) IdentityOf(name string) (Identity, error) { return identityAt(d.descriptor, name) }

// Close must be called once.
func (d OpenedDir) Close() { _ = unix.Close(d.descriptor) }

func identityAt(dir int, file string) (Identity, error) {
	var stat unix.Stat_t
	err := unix.Fstatat(dir, file, &stat, unix.AT_SYMLINK_NOFOLLOW)
	return Identity{
		Device: uint64(stat.Dev), Inode: stat.Ino, Size: stat.Size, Modified: stat.Mtim.Nano(), Changed: stat.Ctim.Nano(),
		IsRegular: stat.Mode&unix.S_IFMT == unix.S_IFREG, IsLink: stat.Mode&unix.S_IFMT == unix.S_IFLNK,
		IsExecutable: stat.Mode&unix.S_IXUSR != 0,
	}, err
}

// String has a fixed form, since the stamps of unpacked bundles have its digest.
func (id Identity) String() string {
	return fmt.Sprint(id.Device, id.Inode, id.Size, unix.NsecToTimespec(id.Changed))
}
