// Package debuglogtest runs a test with the debug log on.
package debuglogtest

import (
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/support/debuglog"
)

// Forbid turns the log on for the rest of a test, which fails if the log stays empty or has the secret. The process has one log, so the
// test must not call t.Parallel. Its subtests may.
func Forbid(t *testing.T, secret string) {
	t.Helper()
	var log strings.Builder
	stop := debuglog.Capture(&log)
	t.Cleanup(func() {
		stop()
		if log.Len() == 0 {
			t.Error("the debug log is empty")
		}
		for line := range strings.Lines(log.String()) {
			if strings.Contains(line, secret) {
				t.Errorf("the debug log has a secret: %s", line)
			}
		}
	})
}
