//go:build unix

package main

import (
	"os/exec"
	"syscall"
)

// inOwnGroup gives a command its own process group, and returns a function that kills that group.
func inOwnGroup(cmd *exec.Cmd) (kill func()) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	return func() {
		if cmd.Process != nil {
			_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // the group is usually empty
		}
	}
}
