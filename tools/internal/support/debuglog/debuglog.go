// Package debuglog writes the log that TFMIRROR_LOG=debug asks for, to the standard error of the process.
//
// Users paste that log into issues. So a caller passes no header, no environment and no value of a variable, and this package removes the
// login and the query from each URL.
package debuglog

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/url"
	"os"
	"strings"
	"sync"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/printable"
)

// Variable turns the log on if its value is "debug".
const Variable = "TFMIRROR_LOG"

var logger = sync.OnceValue(func() *slog.Logger { return newLogger(os.Getenv(Variable), os.Stderr) })

// IsOn reports whether the log is written. A caller asks before it computes something only for the log.
func IsOn() bool { return logger().Enabled(context.Background(), slog.LevelDebug) }

// Print logs a message with attributes, which are pairs of a name and a value, as for slog.
func Print(message string, attributes ...any) { logger().Debug(message, attributes...) }

func newLogger(setting string, w io.Writer) *slog.Logger {
	if !strings.EqualFold(setting, "debug") {
		if setting != "" {
			fmt.Fprintf(w, "tfmirror: warning: %s has an unknown value. For a log, set %[1]s=debug\n", Variable)
		}
		return slog.New(slog.DiscardHandler)
	}
	// A command starts several helpers, such as one for each Terragrunt unit.
	return slog.New(slog.NewTextHandler(w, &slog.HandlerOptions{Level: slog.LevelDebug, ReplaceAttr: clean})).With("tfmirror", os.Getpid())
}

// address matches a URL, or a source without a scheme that has a password or a query.
var address = lazyregexp.New(`\S*://\S+|[^\s:/]+:[^\s/]+@\S+|\S+\?\S*=\S*`)

// clean makes an attribute fit for the log. It drops an empty one.
func clean(_ []string, a slog.Attr) slog.Attr {
	if kind := a.Value.Kind(); kind != slog.KindString && kind != slog.KindAny {
		return a
	}
	text := a.Value.String()
	if text == "" || a.Value.Any() == nil {
		return slog.Attr{}
	}
	return slog.String(a.Key, printable.Short(address.ReplaceAllStringFunc(text, withoutSecrets), 1000))
}

// withoutSecrets keeps whatever precedes "://", such as git::ssh.
func withoutSecrets(text string) string {
	scheme := ""
	if before, rest, hasScheme := strings.Cut(text, "://"); hasScheme && !strings.ContainsAny(before, "?@") {
		scheme, text = before+"://", rest
	}
	u, err := url.Parse("//" + text)
	if err != nil {
		return "(invalid address)"
	}
	return scheme + strings.TrimPrefix(printable.ShownURL(u), "//")
}
