package fsutil

import (
	"fmt"
	"os"
	"syscall"
)

// hasChangeTime is false, since a program can write to a file and restore all times that IdentityOf reads.
const hasChangeTime = false

// IdentityOf does not follow a link. It has no inode, and the creation time, which tar leaves out, in place of the change time.
func IdentityOf(file string) (Identity, error) {
	info, err := os.Lstat(file)
	if err != nil {
		return Identity{}, err
	}
	created := info.Sys().(*syscall.Win32FileAttributeData).CreationTime.Nanoseconds()
	return Identity{Size: info.Size(), Modified: info.ModTime().UnixNano(), Changed: created, IsRegular: info.Mode().IsRegular()}, nil
}

func (id Identity) String() string { return fmt.Sprint(id.Size, id.Changed, id.Modified) }
