// Package process runs terraform and other tools in the foreground, with the caller's terminal and signals.
package process

import (
	"errors"
	"io"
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
	// Signaled, unless it is nil, is told of each stop signal that arrives meanwhile.
	Signaled func()
	// StandsForCommand says that callers take this process for the command. A signal for this process alone then reaches only the command,
	// and a signal for its group reaches the command's children too, as it would without this process.
	StandsForCommand bool
	// Stops, if set, keeps a command from starting after a stop signal. Its exit code is then that of the signal.
	Stops Stops
}

// Run gives the terminal to a command until it ends, and returns its exit code. Outputs that cmd has set stay.
func (t Terminal) Run(cmd *exec.Cmd) (exitCode int, err error) {
	t.connect(cmd)
	return t.run(cmd, false)
}

// RunProtected is Run for a command that must be able to save its state. If this process dies, the command is interrupted.
// If the reader of its output goes away, it goes on. Outputs that are not files are written as by Collect, and must differ.
func (t Terminal) RunProtected(cmd *exec.Cmd) (exitCode int, err error) {
	t.connect(cmd)
	defer relayOutput(cmd)()
	for _, output := range []*io.Writer{&cmd.Stdout, &cmd.Stderr} {
		if _, isFile := (*output).(*os.File); isFile {
			continue
		}
		file, finish, err := Collect(*output)
		if err != nil {
			return 0, err
		}
		defer finish()
		*output = file
	}
	return t.run(cmd, true)
}

func (t Terminal) connect(cmd *exec.Cmd) {
	cmd.Stdin = t.Stdin
	if cmd.Stdout == nil {
		cmd.Stdout = t.Stdout
	}
	if cmd.Stderr == nil {
		cmd.Stderr = t.Stderr
	}
}

// JoinForeground gives a command the signals of the terminal, and none that are sent to our group. Unlike Run, it leaves SIGHUP fatal.
func JoinForeground(cmd *exec.Cmd) { setProcessGroup(cmd) }

// StopSignals returns the signals that ask a run to end. Under nohup, SIGHUP is not among them.
func StopSignals() []os.Signal {
	if underNohup {
		return []os.Signal{os.Interrupt, syscall.SIGTERM}
	}
	return []os.Signal{os.Interrupt, syscall.SIGTERM, syscall.SIGHUP}
}

var underNohup = signal.Ignored(syscall.SIGHUP)

func (t Terminal) run(cmd *exec.Cmd, protects bool) (exitCode int, err error) {
	sharesTerminal := setProcessGroup(cmd)
	signals := make(chan os.Signal, 8)
	signal.Notify(signals, StopSignals()...)
	defer close(signals)
	defer signal.Stop(signals)
	t.Foreground(true)
	defer t.Foreground(false)
	wasForGroup := func(received os.Signal) bool { return sharesTerminal && received == os.Interrupt }
	if t.StandsForCommand {
		var stop func()
		wasForGroup, stop = startWitness(wasForGroup)
		defer stop()
	}
	if code := t.Stops.ExitCode(); code != 0 {
		return code, nil
	}
	if sharesTerminal { // whose hangup would kill terraform. It inherits this setting
		signal.Ignore(syscall.SIGHUP)
	}
	err = cmd.Start()
	t.Stops.catch()
	signal.Notify(signals, StopSignals()...)
	if err != nil {
		return 0, err
	}
	disarm := func() {}
	if protects {
		disarm = InterruptIfOrphaned(cmd.Process)
	}
	defer disarm()
	go func() {
		var past history
		for received := range signals {
			if t.Signaled != nil {
				t.Signaled()
			}
			isForGroup := wasForGroup(received)
			disarm()
			forwarded := forward(received, past, isForGroup && sharesTerminal)
			if forwarded != nil && isForGroup && !sharesTerminal {
				signalGroup(cmd.Process, forwarded)
			} else if forwarded != nil {
				_ = cmd.Process.Signal(forwarded)
			}
			if protects {
				past = history{received: true, forwarded: past.forwarded || forwarded != nil}
			}
		}
	}()
	return ExitCode(cmd.Wait())
}

// history tells of the earlier signals for a protected command.
type history struct{ received, forwarded bool }

// forward returns the signal to pass on, or nil. A second one makes terraform exit without saving its state. A user may
// want that and press Ctrl-C again, but a closing terminal and a CI runner also send several.
func forward(received os.Signal, past history, isDelivered bool) os.Signal {
	switch {
	case isDelivered && received != syscall.SIGHUP: // which a command in our group ignores
		return nil
	case received == os.Interrupt:
		return received
	case received == syscall.SIGHUP && !past.received:
		return os.Interrupt
	case received == syscall.SIGTERM && !past.forwarded: // an earlier SIGINT need not have come from the terminal
		return received
	}
	return nil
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
