package schedule

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/run/rollout/step"
	"rules_tf_mirror/tools/internal/run/rollout/summary"
)

// ErrSharedState says that two roots of the run have one state.
var ErrSharedState = errors.New("root modules share a state")

// Locate finds the state of each root, and of its upstream roots, before any is initialized. A root that cannot be located
// reports the cause when it is planned.
func (r *Rollout) Locate(ctx context.Context) {
	labels := r.Targets()
	addresses := make([]stateaddr.Address, len(labels))
	var group errgroup.Group
	group.SetLimit(r.Jobs)
	for i, label := range labels {
		group.Go(func() error {
			root := r.selected(label)
			request := step.Request{Action: step.Locate, AsUpstream: root == nil, Shared: r.Shared}
			response, _, _ := step.Call(ctx, r.Launchers[label], nil, request)
			addresses[i] = response.Record.State
			if root != nil {
				root.located = response.Record
				root.State = response.Record.State
			}
			return nil
		})
	}
	_ = group.Wait()
	r.unselected = map[string]stateaddr.Address{}
	for i, label := range labels {
		if r.selected(label) == nil {
			r.unselected[label] = addresses[i]
		}
	}
}

// CheckDistinct fails the roots that share a state with another selected root or an upstream root. If there are any, it
// skips the others.
func (r *Rollout) CheckDistinct() error {
	var errs []error
	for _, root := range r.Roots {
		if other := r.sharer(root); other != "" && !root.settled {
			root.set(summary.Failed, "it has the same state as "+other)
			errs = append(errs, fmt.Errorf("  %s: %s", root.Label, root.State))
		}
	}
	if len(errs) == 0 {
		return nil
	}
	for _, root := range r.Roots {
		if root.Status == "" {
			root.set(summary.Skipped, "other roots share a state")
		}
	}
	return fmt.Errorf("%w, so the run has stopped:\n%w\n%s", ErrSharedState, errors.Join(errs...), stateaddr.SharedAdvice)
}

// sharer returns the label of a root with the same state. It is empty if there is none.
func (r *Rollout) sharer(root *Root) string {
	if i := slices.IndexFunc(r.Roots, func(other *Root) bool { return other != root && other.State.Same(root.State) }); i >= 0 {
		return r.Roots[i].Label
	}
	for _, label := range r.Upstream.Transitive(root.Label) {
		if r.unselected[label].Same(root.State) {
			return label
		}
	}
	return r.unselectedSharer(root)
}

// unselectedSharer goes by the code, unless the shell has led the root to another location.
func (r *Rollout) unselectedSharer(root *Root) string {
	for _, shared := range r.SharedStates {
		isOwn := slices.Contains(shared.Labels, root.Label) && root.State.Location == shared.State.Location
		i := slices.IndexFunc(shared.Labels, func(label string) bool { return r.selected(label) == nil })
		if isOwn && i >= 0 {
			return shared.Labels[i]
		}
	}
	return ""
}

// InUse returns those of some other roots that have resources. It fails if a state cannot be read.
func (r *Rollout) InUse(ctx context.Context, labels []string) (used []string, err error) {
	for _, label := range labels {
		response, log, err := step.Call(ctx, r.Launchers[label], nil, step.Request{Action: step.Outputs})
		if err != nil {
			return nil, fmt.Errorf("cannot read the state of %s: %w\n%s", label, err, log)
		}
		if response.Reading.HasResources {
			used = append(used, label)
		}
	}
	return used, nil
}
