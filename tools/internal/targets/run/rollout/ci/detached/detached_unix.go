//go:build unix

package detached

import (
	"os/exec"
	"syscall"
)

// detach keeps the signals for the step's process group from the command.
func detach(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} }
