//go:build unix && coverage

package process

import (
	"os"
	"runtime/coverage"
	"syscall"
)

// coverageDir is set by the linker, for tools/test --coverage. Most tests start the helper without their own environment.
var coverageDir string

// Go reads GOCOVERDIR when it initializes package main, and writes the counters at an exit, which a replaced process never reaches.
// Errors are ignored, because they only lower the coverage.
func init() {
	_ = os.MkdirAll(coverageDir, 0o755) // Bazel's sandbox has its own /tmp
	_ = os.Setenv("GOCOVERDIR", coverageDir)
	execve = func(program string, args, environ []string) error {
		_ = coverage.WriteCountersDir(coverageDir)
		return syscall.Exec(program, args, environ)
	}
}
