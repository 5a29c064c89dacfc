package schedule

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/support/parallel"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
)

// ErrSharedState says that two roots of the run have one state.
var ErrSharedState = errors.New("root modules share a state")

// Locate finds the state of each root, and of its upstream roots, before any is initialized. A root that cannot be located
// reports the cause when it is planned.
func (r *Rollout) Locate(ctx context.Context) {
	labels := r.Targets()
	addresses := parallel.Map(r.Jobs, labels, func(label string) stateaddr.Address {
		root := r.selected(label)
		request := step.Request{Action: step.Locate, AsUpstream: root == nil, Shared: r.Shared}
		response, _, _ := step.Call(ctx, r.Launchers[label], nil, request)
		if root != nil {
			root.located = response.Record
			root.State = response.Record.State
		}
		return response.Record.State
	})
	r.unselected = map[string]stateaddr.Address{}
	for i, label := range labels {
		if r.selected(label) == nil {
			r.unselected[label] = addresses[i]
		}
	}
}

// CheckDistinct fails the roots that share a state with another root, or whose local state has a copy. If there are any, it
// skips the others.
func (r *Rollout) CheckDistinct() error {
	var lines []string
	for _, root := range r.Roots {
		if other := r.sharer(root); other != "" && !root.settled {
			root.set(summary.Failed, "it has the same state as "+other)
			lines = append(lines, fmt.Sprintf("  %s: %s", root.Label, root.State))
		}
	}
	if len(lines) > 0 {
		lines = append(lines, r.Advice.Shared)
	}
	for _, copied := range r.CopiedStates {
		if r.failCopies(copied) {
			lines = append(lines, copied.String())
		}
	}
	if len(lines) == 0 {
		return nil
	}
	for _, root := range r.Roots {
		if root.Status == "" {
			root.set(summary.Skipped, "other roots share a state")
		}
	}
	return fmt.Errorf("%w, so the run has stopped:\n%s", ErrSharedState, strings.Join(lines, "\n"))
}

// failCopies fails the selected roots that have one of two files, and reports whether there are any.
func (r *Rollout) failCopies(copied deployment.Copied) (found bool) {
	for i, file := range copied {
		if root := r.selected(file.Label); root != nil && !root.settled {
			root.set(summary.Failed, "its state has the same resources as that of "+copied[1-i].Label)
			found = true
		}
	}
	return found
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

// unselectedSharer returns a root that is not selected, and that the code gives the same state. There is none for the
// root that had the state first.
func (r *Rollout) unselectedSharer(root *Root) string {
	for _, shared := range r.SharedStates {
		i := slices.IndexFunc(shared.Labels, func(label string) bool {
			return r.selected(label) == nil && stillShares(shared, root.State, r.unselected[label])
		})
		if i >= 0 && slices.Contains(shared.Labels, root.Label) && !slices.Contains(shared.Owners, root.Label) {
			return shared.Labels[i]
		}
	}
	return ""
}

// stillShares decides whether two roots with one state in the code have one in this run, where the shell and selected workspaces count.
// The user may take such roots apart for each run: those of one module by a workspace, and any by the name of the state.
func stillShares(shared deployment.Shared, own, other stateaddr.Address) bool {
	name := func(a stateaddr.Address) string { return a.Location[strings.Index(a.Location, "/")+1:] } // without the bucket
	isAsWritten := own.Location == shared.State.Location
	hasOtherName := own.Workspace == shared.State.Workspace && name(own) != name(shared.State)
	switch {
	case shared.IsDefault:
		return isAsWritten && !own.Differs(other)
	case isAsWritten:
		return true
	}
	return own.IsKnown() && !hasOtherName && !own.Differs(other)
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
