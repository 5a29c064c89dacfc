//go:build !linux && !darwin

package fsutil

// DirectoryID is described in directory_id_linux.go. It is always empty on this system.
func DirectoryID(string) string { return "" }
