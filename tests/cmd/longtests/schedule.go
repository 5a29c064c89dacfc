package main

import (
	"context"
	"sync"
	"time"
)

// outcome says what has become of a test.
type outcome string

const (
	passed  outcome = "ok"
	skipped outcome = "skip"
	failed  outcome = "FAIL"
	leftOut outcome = "left out" // it has not started, or was stopped before any part of it had failed
)

type limits struct {
	budget time.Duration // no test starts later
	grace  time.Duration // how much longer a test may run that has started in time
	jobs   int
}

// builder does the slow work that must precede a test, and returns the function that runs the test. Both stop when the context ends.
type builder func(context.Context, test) (run func() outcome)

// schedule starts the tests in their order, as long as the budget lasts that has begun at start. It returns them by their outcome.
func schedule(ctx context.Context, queue []test, start time.Time, l limits, build builder) map[outcome][]test {
	ctx, cancel := context.WithDeadline(ctx, start.Add(l.budget+l.grace))
	defer cancel()
	hasTime := func() bool { return ctx.Err() == nil && time.Since(start) < l.budget }
	outcomes := make([]outcome, len(queue))
	slots := make(chan struct{}, l.jobs)
	var running sync.WaitGroup
	for i, t := range queue {
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			outcomes[i] = leftOut
			if !hasTime() {
				return
			}
			if run := build(ctx, t); hasTime() { // linking may have taken the rest
				outcomes[i] = run()
			}
		})
	}
	running.Wait()
	tests := map[outcome][]test{}
	for i, t := range queue {
		tests[outcomes[i]] = append(tests[outcomes[i]], t)
	}
	return tests
}
