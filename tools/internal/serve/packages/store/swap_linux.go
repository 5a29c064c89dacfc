package store

import "golang.org/x/sys/unix"

// exchange gives two directories each other's name in one step. It fails if one is missing, or the file system cannot do that.
func exchange(a, b string) error {
	return unix.Renameat2(unix.AT_FDCWD, a, unix.AT_FDCWD, b, unix.RENAME_EXCHANGE)
}
