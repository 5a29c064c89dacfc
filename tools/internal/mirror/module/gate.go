package module

import (
	"context"
	"math/rand/v2"
	"sync/atomic"
	"time"
)

const (
	// maxPerHost bounds the processes that work on the packages of one host. sshd drops connections beyond ten by default.
	maxPerHost = 8
	// maxAttempts bounds the attempts at a command whose failure may pass.
	maxAttempts = 4
	// firstPause is about the wait before the second attempt. It doubles with each further one.
	firstPause = 400 * time.Millisecond
)

// gate is what the commands for one host share.
type gate struct {
	slots    chan struct{}
	answered atomic.Bool
	silence  atomic.Pointer[error] // why the host was given up: it has stalled, and answered no command
}

func (r *run) gate(host string) *gate {
	g, _ := r.gates.LoadOrStore(host, &gate{slots: make(chan struct{}, maxPerHost)})
	return g.(*gate)
}

// enter waits for a slot, which leave returns.
func (g *gate) enter(ctx context.Context) error {
	select {
	case g.slots <- struct{}{}:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	if err := g.silence.Load(); err != nil && !g.answered.Load() {
		g.leave()
		return *err
	}
	return nil
}

func (g *gate) leave() { <-g.slots }

// pause waits after a failed attempt, counted from 1. Jitter keeps the commands that failed together apart.
func pause(ctx context.Context, attempt int) error {
	wait := firstPause << (attempt - 1)
	select {
	case <-time.After(wait/2 + rand.N(wait)):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
