package schedule

import (
	"context"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/support/parallel"
	"rules_tf_mirror/tools/internal/support/xslices"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
)

// Remainder follows Apply, and returns the roots that a later run has to plan even if their code does not change.
func (r *Rollout) Remainder(ctx context.Context) (left summary.Remainder) {
	for _, root := range r.Roots {
		switch {
		case root.isUnfinished():
			left.Unfinished = append(left.Unfinished, root.Label)
			if root.Stage != Ordinary && r.isUrgent(root) {
				left.Hotfixes = append(left.Hotfixes, root.Label)
			}
		case root.Partial, root.Status == summary.Excluded:
			left.Postponed = append(left.Postponed, root.Label)
		}
	}
	left.Unfinished = append(left.Unfinished, r.outdatedReaders(ctx)...)
	return left
}

// outdatedReaders returns the settled and the unselected roots that may have read an output before this run changed it.
func (r *Rollout) outdatedReaders(ctx context.Context) []string {
	suspects := xslices.Filter(slices.Sorted(maps.Keys(r.Unordered)), func(label string) bool {
		root := r.selected(label)
		return (root == nil || root.settled) && r.missedOutputs(label) != ""
	})
	round := r.startRound(nil)
	defer round.stop()
	outdated := parallel.Map(r.Jobs, suspects, func(label string) string {
		root := r.selected(label)
		if root != nil && round.isStillCurrent(ctx, root) {
			return ""
		} else if root != nil {
			root.Note = "outputs of " + r.missedOutputs(label) + " have changed since its plan, so it stays pending"
		}
		return label
	})
	return slices.DeleteFunc(outdated, func(label string) bool { return label == "" })
}

// missedOutputs returns a root whose outputs this run has changed, and that a reader has not followed. It is empty if there is none.
func (r *Rollout) missedOutputs(reader string) string {
	followed := r.Upstream.Transitive(reader)
	return xslices.Find(r.Unordered[reader], func(label string) bool {
		return r.hasApplied(label) && r.selected(label).changesOutputs() && !slices.Contains(followed, label)
	})
}

// isStillCurrent reports whether a settled root has an empty plan with the final outputs, as when it does not use the changed ones.
func (r *round) isStillCurrent(ctx context.Context, root *Root) bool {
	probe := &Root{Node: root.Node, State: root.State, plan: root.plan}
	r.plan(ctx, probe)
	hasSameFlags := len(root.plan.Record.Flags.Except(probe.plan.Record.Flags)) == 0
	return probe.Status == summary.Unchanged && hasSameFlags && !probe.State.Differs(root.State)
}
