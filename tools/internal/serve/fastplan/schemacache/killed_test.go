//go:build unix

package schemacache

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

// TestKilledProvider: only failures that another attempt may not have are ErrKilled.
func TestKilledProvider(t *testing.T) {
	const handshake = "echo '1|5|unix|absent.sock|grpc'\n"
	for _, test := range []struct {
		name, script string
		limit        time.Duration
		isKilled     bool
	}{
		{"SIGKILL at the start", "kill -9 $$", time.Hour, true},
		{"137 at the start", "exit 137", time.Hour, true},
		{"SIGKILL after the handshake", handshake + "kill -9 $$", time.Hour, true},
		{"137 after the handshake", handshake + "exit 137", time.Hour, true},
		{"timeout", "exec sleep 600", 100 * time.Millisecond, true},
		{"other exit code", "exit 2", time.Hour, false},
		{"other signal", "kill -TERM $$", time.Hour, false},
		{"other exit code after the handshake", handshake + "exit 2", time.Hour, false},
		{"not a provider", "echo usage\nexec sleep 600", time.Hour, false},
		{"no server", handshake + "exec sleep 600", time.Hour, false},
	} {
		t.Run(test.name, func(t *testing.T) { // not parallel: a script cannot start while another process has it open for writing
			dir := t.TempDir()
			must(t, fsutil.Write(binaryPath(dir, random), fmt.Appendf(nil, "#!/bin/sh\n%s\n", test.script), 0o755))
			ctx, cancel := context.WithTimeout(t.Context(), test.limit)
			defer cancel()
			if _, err := Record(ctx, dir, random, 0); err == nil || errors.Is(err, ErrKilled) != test.isKilled {
				t.Errorf("error %v, want ErrKilled: %v", err, test.isKilled)
			}
		})
	}
}
