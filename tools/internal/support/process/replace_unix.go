//go:build unix

package process

import (
	"os"
	"os/signal"
	"syscall"
)

var execve = syscall.Exec // a build for coverage replaces it

// Replace turns this process into a program, which so gets its input and signals, and sets its exit code.
// It returns only if the program does not start.
func (t Terminal) Replace(program string, args []string, environ Env) (exitCode int, err error) {
	t.Stops.Release()
	if code := t.Stops.ExitCode(); code != 0 {
		return code, nil
	}
	if !underNohup { // an earlier child in a terminal has left SIGHUP ignored. The program would inherit that, but inherits no handler
		signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP)
	}
	return 0, execve(program, args, environ)
}
