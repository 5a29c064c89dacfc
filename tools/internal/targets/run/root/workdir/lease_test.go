package workdir

import (
	"context"
	"errors"
	"testing"
)

// Runs share a directory, but none changes it while another uses it.
func TestLease(t *testing.T) {
	name := t.TempDir() + "/dir"
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	first, err := Acquire(ctx, name, cancel)
	if err = errors.Join(err, first.Exclusive(), first.Share()); err != nil {
		t.Fatal(err)
	}
	defer first.Release()
	second, err := Acquire(ctx, name, cancel)
	if err != nil {
		t.Fatal(err)
	}
	defer second.Release()
	if err := second.Exclusive(); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want it to wait", err)
	}
	if err := second.Share(); err != nil {
		t.Error(err)
	}
}
