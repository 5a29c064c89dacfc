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
	isFree := func(name string) bool {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		TakeSlot(ctx, name, 2)()
		return ctx.Err() == nil
	}
	defer TakeSlot(t.Context(), "a", 2)()
	release := TakeSlot(t.Context(), "a", 2)
	if isFree("a") || !isFree("b") {
		t.Error("two slots of one name must block that name alone")
	}
	if release(); !isFree("a") {
		t.Error("a released slot is not free")
	}
}
