// Package debuglog writes the log that TFMIRROR_LOG=debug asks for, to the standard error of the process.
//
// Users paste that log into issues. So a caller passes no header, no environment and no value of a variable, and this package removes the
// login and the query from each URL. A credential in a path looks like any other name, so the code that first meets it calls Hide or
// HidePaths. From then on it is hidden in every line, whoever prints it.
package debuglog

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"strings"
	"sync"
	"sync/atomic"
)

// Variable turns the log on if its value is "debug".
const Variable = "TFMIRROR_LOG"

// log is a logger with the secrets that it has learned.
type log struct {
	*slog.Logger
	*secrets
}

var (
	ofProcess = sync.OnceValue(func() *log { return newLog(os.Getenv(Variable), os.Stderr) })
	captured  atomic.Pointer[log]
)

func current() *log {
	if l := captured.Load(); l != nil {
		return l
	}
	return ofProcess()
}

// IsOn reports whether the log is written. A caller asks before it computes something only for the log.
func IsOn() bool { return current().Enabled(context.Background(), slog.LevelDebug) }

// Print logs a message with attributes, which are pairs of a name and a value, as for slog.
func Print(message string, attributes ...any) { current().Debug(message, attributes...) }

// Hide keeps credentials out of all later lines.
func Hide(credentials ...string) {
	if IsOn() {
		current().add(credentials)
	}
}

// HidePaths reduces each URL in all later lines to its host. It is for a server that may have credentials in its paths. Its responses may
// lead to such URLs on any other host.
func HidePaths() { current().hidesPaths.Store(true) }

// Capture writes a new log to w until stop is called. It is for tests; see package debuglogtest.
func Capture(w io.Writer) (stop func()) {
	captured.Store(newLog("debug", w))
	return func() { captured.Store(nil) }
}

func newLog(setting string, w io.Writer) *log {
	s := &secrets{}
	if !strings.EqualFold(setting, "debug") {
		if setting != "" {
			fmt.Fprintf(w, "tfmirror: warning: %s has an unknown value. For a log, set %[1]s=debug\n", Variable)
		}
		return &log{slog.New(slog.DiscardHandler), s}
	}
	handler := slog.NewTextHandler(w, &slog.HandlerOptions{Level: slog.LevelDebug, ReplaceAttr: s.clean})
	return &log{slog.New(handler).With("tfmirror", os.Getpid()), s} // a command starts several helpers, such as one for each Terragrunt unit
}
