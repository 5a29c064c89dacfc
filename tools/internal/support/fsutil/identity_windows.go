package fsutil

import (
	"fmt"
	"os"
	"path/filepath"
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

// IdentityIn is IdentityOf for a file of an open directory. It fails for a nil one.
func IdentityIn(dir *os.File, name string) (Identity, error) {
	if dir == nil {
		return Identity{}, os.ErrInvalid
	}
	return IdentityOf(filepath.Join(dir.Name(), name))
}

func (id Identity) String() string { return fmt.Sprint(id.Size, id.Changed, id.Modified) }
