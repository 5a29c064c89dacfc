package module

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

const (
	// maxPerHost bounds the processes that work on the packages of one host. sshd drops connections beyond ten by default.
	maxPerHost = 8
	// maxAttempts bounds the attempts at a command whose failure may pass.
	maxAttempts = 4
)

// firstPause is about the wait before the second attempt. It doubles with each further one. Tests shorten it.
var firstPause = 400 * time.Millisecond

// gate is what the commands for one host share.
type gate struct {
	host     string
	slots    chan struct{}
	answered atomic.Bool
	silence  atomic.Pointer[error] // why the host was given up: it has stalled, and answered no command
}

func (f *fetcher) gate(host string) *gate {
	g, _ := f.gates.LoadOrStore(host, &gate{host: host, slots: make(chan struct{}, maxPerHost)})
	return g.(*gate)
}

// enter waits for a slot, which leave returns. The slots are shared with other processes, since a build starts one per package.
func (g *gate) enter(ctx context.Context) (leave func(), err error) {
	select {
	case g.slots <- struct{}{}:
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	release := fsutil.TakeSlot(ctx, "host "+g.host, maxPerHost)
	leave = func() {
		release()
		<-g.slots
	}
	err = context.Cause(ctx)
	if silence := g.silence.Load(); silence != nil && !g.answered.Load() {
		err = *silence
	}
	if err != nil {
		leave()
		return nil, err
	}
	return leave, nil
}

// retry repeats a command that contacts the host while its failure may pass.
func (g *gate) retry(ctx context.Context, command func() (string, error)) (string, error) {
	for attempt := 1; ; attempt++ {
		out, err := command()
		if err == nil {
			g.answered.Store(true)
		}
		failure, isTransient := errors.AsType[*transientError](err)
		if !isTransient || attempt == maxAttempts {
			return out, err
		}
		if failure.isStall && !g.answered.Load() { // otherwise each of its modules would wait in turn
			g.silence.Store(&err)
			return "", err
		}
		if err := pause(ctx, attempt); err != nil {
			return "", err
		}
	}
}

// transientError is a failure that another attempt may not have.
type transientError struct {
	error
	isStall bool
}

// Unwrap returns the failure, which has a kind.
func (e *transientError) Unwrap() error { return e.error }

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
