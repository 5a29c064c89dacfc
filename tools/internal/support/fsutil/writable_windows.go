package fsutil

import "os"

// IsWritable reports whether this user may create files in a directory. Only an attempt tells what its access control list allows.
func IsWritable(dir string) bool {
	probe, err := os.CreateTemp(dir, ".tfmirror-*")
	if err != nil {
		return false
	}
	_ = probe.Close()
	_ = os.Remove(probe.Name())
	return true
}
