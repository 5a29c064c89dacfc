package schemacache

import (
	"os/exec"
	"syscall"
)

// dieWithParent makes the kernel kill the unstarted process cmd when this process ends, even if this one gets no chance to clean up.
func dieWithParent(cmd *exec.Cmd) {
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	cmd.SysProcAttr.Pdeathsig = syscall.SIGKILL
}
