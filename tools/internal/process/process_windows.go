package process

import "os/exec"

// setProcessGroup reports whether Ctrl-C reaches both processes, as it always does here.
func setProcessGroup(*exec.Cmd) bool { return true }
