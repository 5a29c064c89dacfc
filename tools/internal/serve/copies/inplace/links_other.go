//go:build !unix

package inplace

import "io/fs"

// mayBeLinked is false, since the number of links is unknown here, and Windows cannot rename a copy over an open or read-only file.
func mayBeLinked(fs.FileInfo) bool { return false }
