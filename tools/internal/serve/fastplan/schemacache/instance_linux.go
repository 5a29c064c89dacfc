package schemacache

import (
	"os/exec"
	"syscall"
)

// dieWithParent has the kernel kill the process even if this one gets no chance to.
func dieWithParent(cmd *exec.Cmd) {
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	cmd.SysProcAttr.Pdeathsig = syscall.SIGKILL
}
