package main

import (
	"errors"
	"os/exec"
	"time"

	"golang.org/x/sys/unix"
)

// run adopts the command's orphans, and adds up the time of all processes that end while the command runs.
func run(cmd *exec.Cmd) (exitCode int, cpu time.Duration, err error) {
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
		return 0, 0, err
	}
	if err := cmd.Start(); err != nil {
		return 0, 0, err
	}
	for {
		var status unix.WaitStatus
		var usage unix.Rusage
		pid, err := unix.Wait4(-1, &status, 0, &usage)
		if errors.Is(err, unix.EINTR) {
			continue
		}
		if err != nil {
			return 0, 0, err
		}
		cpu += time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
		if pid == cmd.Process.Pid {
			return status.ExitStatus(), cpu, nil // -1 after a signal
		}
	}
}
