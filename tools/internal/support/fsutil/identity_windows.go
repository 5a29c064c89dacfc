package fsutil

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
)

// HasChangeTime is false, since a program can write to a file and restore all times that IdentityOf reads.
const HasChangeTime = false

// IdentityOf does not follow a link. It has no inode, and the creation time, which tar leaves out, in place of the change time.
func IdentityOf(file string) (Identity, error) {
	info, err := os.Lstat(file)
	if err != nil {
		return Identity{}, err
	}
	created := info.Sys().(*syscall.Win32FileAttributeData).CreationTime.Nanoseconds()
	return Identity{
		Size: info.Size(), Modified: info.ModTime().UnixNano(), Changed: created,
		IsRegular: info.Mode().IsRegular(), IsLink: info.Mode()&os.ModeSymlink != 0,
	}, nil
}

// OpenedDir takes the identities of a directory's files. It saves time only on Unix.
type OpenedDir struct{ path string }

// OpenDir reports no failure; the result's IdentityOf does.
func OpenDir(dir string) OpenedDir { return OpenedDir{dir} }

// IdentityOf takes the name of a file in the directory.
func (d OpenedDir) IdentityOf(name string) (Identity, error) {
	return IdentityOf(filepath.Join(d.path, name))
}

// Close must be called once.
func (OpenedDir) Close() {}

func (id Identity) String() string { return fmt.Sprint(id.Size, id.Changed, id.Modified) }
