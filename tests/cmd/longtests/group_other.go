//go:build !unix

package main

import "os/exec"

// inOwnGroup does nothing, so the end of a command's context kills only the command itself.
func inOwnGroup(*exec.Cmd) (kill func()) { return func() {} }
