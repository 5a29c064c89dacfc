package digest

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

func TestCacheNoticesAWriteThatRestoresTheTime(t *testing.T) {
	if !fsutil.HasChangeTime {
		t.Skip("this system has no change time")
	}
	file, cache := filepath.Join(t.TempDir(), "artifact"), new(Cache)
	for _, content := range []string{"good", "evil"} {
		time.Sleep(50 * time.Millisecond) // for a tick of the file system's clock
		if err := errors.Join(os.WriteFile(file, []byte(content), 0o644), os.Chtimes(file, time.Time{}, time.Unix(1e9, 0))); err != nil {
			t.Fatal(err)
		}
		if got, want := cache.File(file), File(file); got != want {
			t.Errorf("for %q: got %s, want %s", content, got, want)
		}
	}
}
