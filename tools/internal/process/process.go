// Package process runs terraform and other tools in the foreground, with the caller's terminal and signals.
package process

import (
	"errors"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
)

// Terminal is where a command runs: what it reads, writes, and who is told about it.
type Terminal struct {
	Stdin, Stdout, Stderr *os.File
	// Foreground is told whether another program has the terminal. Signals are that program's business then.
	Foreground func(bool)
}

// Run gives the terminal to a command until it ends, and returns its exit code. Outputs that cmd has set stay.
//
// Each signal reaches the program once: a second interrupt makes terraform exit at once, with its state locked.
func (t Terminal) Run(cmd *exec.Cmd) (exitCode int, err error) {
	cmd.Stdin = t.Stdin
	if cmd.Stdout == nil {
		cmd.Stdout = t.Stdout
	}
	if cmd.Stderr == nil {
		cmd.Stderr = t.Stderr
	}
	reachesBoth := setProcessGroup(cmd)
	signals := make(chan os.Signal, 8)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	defer close(signals)
	defer signal.Stop(signals)
	t.Foreground(true)
	defer t.Foreground(false)
	if err := cmd.Start(); err != nil {
		return 0, err
	}
	go func() {
		for received := range signals {
			if received != os.Interrupt || !reachesBoth {
				_ = cmd.Process.Signal(received)
			}
		}
	}()
	return ExitCode(cmd.Wait())
}

// ExitCode returns what a shell would say about a process that has ended.
func ExitCode(err error) (int, error) {
	var exit *exec.ExitError
	if !errors.As(err, &exit) {
		return 0, err
	}
	if status, ok := exit.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return 128 + int(status.Signal()), nil
	}
	return exit.ExitCode(), nil
}
