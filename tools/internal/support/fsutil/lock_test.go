package fsutil

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"
)

func TestTakeSlot(t *testing.T) {
	for _, variable := range []string{"HOME", "XDG_CACHE_HOME", "LocalAppData"} {
		t.Setenv(variable, t.TempDir())
	}
	defer TakeSlot(t.Context(), "a", 2)()
	release := TakeSlot(t.Context(), "a", 2)
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	if TakeSlot(ctx, "a", 2)(); ctx.Err() == nil {
		t.Error("a third of two slots was taken")
	}

	// These calls return only if the slot is free.
	TakeSlot(t.Context(), "b", 2)()
	release()
	TakeSlot(t.Context(), "a", 2)()
}

// A container has another cache, and another path to the directory.
func TestLockDir(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows cannot lock a directory")
	}
	dir, other := t.TempDir(), filepath.Join(t.TempDir(), "mount")
	release, err := LockDir(t.Context(), dir, func() { t.Error("waited for a free lock") })
	must(t, err)
	must(t, os.Rename(dir, other))
	for _, variable := range []string{"HOME", "XDG_CACHE_HOME"} {
		t.Setenv(variable, t.TempDir())
	}
	ctx, cancel := context.WithCancel(t.Context())
	if _, err := LockDir(ctx, other, cancel); !errors.Is(err, context.Canceled) {
		t.Errorf("canceled while it waits: %v", err)
	}
	release, err = LockDir(t.Context(), other, release)
	must(t, err)
	release()
	if files, _ := os.ReadDir(other); len(files) > 0 {
		t.Errorf("the lock made a file: %v", files)
	}
}
