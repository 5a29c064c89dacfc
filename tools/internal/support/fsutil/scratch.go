package fsutil

import (
	"os"
	"sync"
)

var scratchDirs sync.Map

// ScratchDir creates a private temporary directory. The caller removes it; RemoveScratchDirs does if a signal leaves the caller no time.
func ScratchDir(prefix string) (string, error) {
	dir, err := os.MkdirTemp(Canonical(os.TempDir()), prefix)
	scratchDirs.Store(dir, nil)
	return dir, err
}

// RemoveScratchDirs is for a process that is about to exit.
func RemoveScratchDirs() {
	for dir := range scratchDirs.Range {
		_ = os.RemoveAll(dir.(string))
	}
}
