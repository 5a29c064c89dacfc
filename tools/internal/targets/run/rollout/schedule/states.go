package schedule

import (
	"context"
	"crypto/sha256"
	"fmt"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/support/once"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
)

// stateCache reads a root's state once for all its dependents. The outputs stay in memory.
type stateCache struct {
	launchers map[string]string
	environs  map[string][]string
	reads     once.Map[string, step.Reading]
}

func (r *Rollout) newStateCache() *stateCache {
	return &stateCache{launchers: r.Launchers, environs: r.Environs}
}

// read returns readings by label. It omits the roots whose state it cannot read: a launcher that needs their outputs
// tries again, and reports the cause.
func (c *stateCache) read(ctx context.Context, labels []string) map[string]step.Reading {
	all := map[string]step.Reading{}
	for _, label := range labels {
		reading, err := c.reads.Do(ctx, label, func(ctx context.Context) (step.Reading, error) {
			response, _, err := step.Call(ctx, c.launchers[label], c.environs[label], step.Request{Action: step.Outputs})
			if err != nil {
				return step.Reading{}, err
			}
			return *response.Reading, nil
		})
		if err == nil {
			all[label] = reading
		}
	}
	return all
}

// offer takes a reading that came with a plan, unless a dependent has already read the state.
func (c *stateCache) offer(ctx context.Context, label string, reading *step.Reading) {
	if reading != nil {
		_, _ = c.reads.Do(ctx, label, func(context.Context) (step.Reading, error) { return *reading, nil })
	}
}

func (c *stateCache) forget(labels ...string) {
	for _, label := range labels {
		c.reads.Forget(label)
	}
}

// outputDigests returns savedplan.Upstream.Watched.
func (c *stateCache) outputDigests(ctx context.Context, labels []string) map[string]string {
	all := map[string]string{}
	for label, reading := range c.read(ctx, labels) {
		all[label] = fmt.Sprintf("%x", sha256.Sum256(fact.Encode(reading.Outputs)))
	}
	return all
}

// versions returns savedplan.Upstream.Earlier. The run may lack access to the state of a root that is not selected. A
// selected root stays, so that a transient read error invalidates the plan instead of disabling the comparison.
func (r *round) versions(ctx context.Context, labels []string) map[string]string {
	all := map[string]string{}
	readings := r.states.read(ctx, labels)
	for _, label := range labels {
		switch reading, isReadable := readings[label]; {
		case reading.Version != "":
			all[label] = reading.Version
		case isReadable, r.selected(label) != nil:
			all[label] = digest.Of(reading.Outputs, r.hasApplied(label))
		}
	}
	return all
}
