//go:build !unix

package refill

import "io/fs"

// mayBeLinked goes by the mode that Terragrunt's store gives its files, since the number of links is unknown here.
func mayBeLinked(info fs.FileInfo) bool { return info.Mode()&0o200 == 0 }
