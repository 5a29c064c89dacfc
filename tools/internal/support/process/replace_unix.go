//go:build unix

package process

import "syscall"

var execve = syscall.Exec // a build for coverage replaces it

// Replace turns this process into a program, which so gets its input and signals, and sets its exit code.
// It returns only if the program does not start.
func (t Terminal) Replace(program string, args []string, environ Env) (exitCode int, err error) {
	t.Stops.Release()
	if code := t.Stops.ExitCode(); code != 0 {
		return code, nil
	}
	return 0, execve(program, args, environ)
}
