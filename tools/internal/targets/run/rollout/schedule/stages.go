package schedule

import (
	"slices"

	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
)

// Stage says whether a root is applied only after the others have tried the same changes.
type Stage string

// The stages.
const (
	Ordinary   Stage = ""
	Production Stage = "production" // it follows the ordinary roots, and is held if one of them fails
	Hotfix     Stage = "hotfix"     // likewise, but it is never held, because its own files have changed
)

// trial is an ordinary root that precedes production.
type trial struct {
	*Root
	lacksPlan bool // its plan had failed before the round. Even if the round can make one, that has no approval
}

// trialsOfProduction returns the ordinary roots, except those that depend on production and so have to follow it.
func (r *Rollout) trialsOfProduction() (trials []trial) {
	isLate := map[string]bool{}
	for _, root := range r.Roots {
		isLate[root.Label] = root.Stage != Ordinary || slices.ContainsFunc(root.After, func(label string) bool { return isLate[label] })
		if !isLate[root.Label] {
			trials = append(trials, trial{root, root.Status.IsFailure()})
		}
	}
	return trials
}

// isUrgent reports whether a root in production has a hotfix, or has to follow the hotfix or the new outputs of a root that this run has
// applied. Any other applied upstream may only have got the same shared change that has failed elsewhere.
func (r *Rollout) isUrgent(root *Root) bool {
	return root.Stage == Hotfix || slices.ContainsFunc(r.Upstream.Transitive(root.Label), func(label string) bool {
		return r.hasApplied(label) && (r.selected(label).Stage == Hotfix || r.selected(label).changesOutputs())
	})
}

// awaitTrials lets a root in production wait for the ordinary roots, and reports whether it may go on.
func (r *round) awaitTrials(root *Root) bool {
	if root.Stage == Ordinary {
		return true
	}
	var failed *Root
	for _, t := range slices.Backward(r.trials) {
		if r.await(t.Root); (t.lacksPlan || t.Status.IsFailure()) && t.isUnfinished() {
			failed = t.Root
		}
	}
	switch {
	case failed == nil, r.isUrgent(root):
		return true
	case !root.approved:
		return true // at most, it is planned again
	}
	root.isHeld = true
	root.set(summary.Skipped, "production waits until "+failed.Label+" no longer fails")
	return false
}
