//go:build !unix

package inplace

import "io/fs"

// mayBeLinked is always false here, since the number of hard links is unknown, and Windows cannot rename a copy over an open or read-only
// file.
func mayBeLinked(fs.FileInfo) bool { return false }
