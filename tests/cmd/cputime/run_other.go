//go:build !linux

package main

import (
	"os/exec"
	"time"
)

// run counts the command and the children that it waits for.
func run(cmd *exec.Cmd) (exitCode int, cpu time.Duration, err error) {
	if err := cmd.Run(); cmd.ProcessState == nil {
		return 0, 0, err
	}
	return cmd.ProcessState.ExitCode(), cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), nil
}
