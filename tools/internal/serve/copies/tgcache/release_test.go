package tgcache_test

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/serve/copies/tgcache"
	"rules_tf_mirror/tools/internal/support/process"
)

func TestVersionManagerIsAskedForItsReleaseEachTime(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("the test needs a POSIX shell")
	}
	manager := filepath.Join(t.TempDir(), "terragrunt")
	testtools.WriteScript(t, manager, "#!/bin/sh\necho terragrunt version v$SELECTED\n")
	time.Sleep(50 * time.Millisecond) // nothing is remembered of a file that is newer
	for release, want := range map[string]bool{"1.0.6": false, "1.2.4": true} {
		environ := process.Env(os.Environ()).With("SELECTED", release)
		if got := (tgcache.Command{}).UsesStore(t.Context(), manager, environ)(true); got != want {
			t.Errorf("%s: got %t", release, got)
		}
	}
}
