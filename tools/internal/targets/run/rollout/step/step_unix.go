//go:build unix

package step

import (
	"os/exec"
	"syscall"
)

// detach takes the launcher off the terminal, so that Ctrl-C reaches it only through the context.
func detach(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} }
