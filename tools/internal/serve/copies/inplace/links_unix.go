//go:build unix

package inplace

import (
	"io/fs"
	"syscall"
)

// mayBeLinked reports whether a file has more than one hard link.
func mayBeLinked(info fs.FileInfo) bool { return info.Sys().(*syscall.Stat_t).Nlink > 1 }
