//go:build unix

package process

import (
	"os"
	"os/exec"
	"syscall"
)

// setProcessGroup reports whether Ctrl-C reaches both processes. That is so in a terminal. Without one the program
// gets a process group of its own, so that signals to ours reach it only through us.
func setProcessGroup(cmd *exec.Cmd) bool {
	terminal, err := os.Open("/dev/tty")
	if err == nil {
		return terminal.Close() == nil
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	return false
}

// signalGroup signals the process group that setProcessGroup has given a child.
func signalGroup(child *os.Process, s os.Signal) { _ = syscall.Kill(-child.Pid, s.(syscall.Signal)) }
