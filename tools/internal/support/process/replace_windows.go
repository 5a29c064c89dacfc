package process

import "os/exec"

// Replace runs a program in the foreground, because Windows cannot turn this process into another.
func (t Terminal) Replace(program string, args []string, environ Env) (exitCode int, err error) {
	return t.Run(&exec.Cmd{Path: program, Args: args, Env: environ})
}
