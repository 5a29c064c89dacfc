package detached

import (
	"os/exec"
	"syscall"
)

// detach keeps the Ctrl-C for the step from the command.
func detach(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{CreationFlags: syscall.CREATE_NEW_PROCESS_GROUP}
}
