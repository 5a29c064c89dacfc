package fsutil

import (
	"context"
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
