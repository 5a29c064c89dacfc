//go:build !linux

package schemacache

import "os/exec"

// dieWithParent has no kernel support here. The process stays in the test's process group, which Bazel kills.
func dieWithParent(*exec.Cmd) {}
