//go:build !linux

package schemacache

import "os/exec"

// dieWithParent does nothing, because the kernel has no such support here. The process stays in the test's process group, which Bazel
// kills.
func dieWithParent(*exec.Cmd) {}
