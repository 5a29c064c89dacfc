//go:build unix

package process

import "syscall"

var execve = syscall.Exec // a build for coverage replaces it

// Replace turns this process into a program, which so gets its input and signals, and sets its exit code. It returns only an error.
func (Terminal) Replace(program string, args []string, environ Env) (exitCode int, err error) {
	return 0, execve(program, args, environ)
}
