package step

import "os/exec"

func detach(*exec.Cmd) {}
