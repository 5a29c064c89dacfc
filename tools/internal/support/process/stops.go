package process

import (
	"os"
	"os/signal"
	"syscall"
)

// Stops catches the stop signals of this process, and remembers the first. A program that starts later would never learn of that signal.
type Stops struct {
	Received chan os.Signal
	first    chan os.Signal
}

// CatchStops keeps the stop signals from ending this process, until Release.
func CatchStops() Stops {
	s := Stops{Received: make(chan os.Signal, 1), first: make(chan os.Signal, 1)}
	s.catch()
	return s
}

// catch has to be repeated after signal.Ignore.
func (s Stops) catch() {
	if s.first != nil {
		signal.Notify(s.first, StopSignals()...)
		signal.Notify(s.Received, StopSignals()...)
	}
}

// Release lets the next signal end this process. When it returns, ExitCode knows of all earlier signals.
func (s Stops) Release() {
	signal.Stop(s.Received)
	signal.Stop(s.first)
}

// ExitCode returns what a shell would report for the signal, or 0 if none has arrived.
func (s Stops) ExitCode() int {
	select {
	case received := <-s.first:
		select {
		case s.first <- received:
		default: // another signal has taken its place
		}
		return 128 + int(received.(syscall.Signal))
	default:
		return 0
	}
}
