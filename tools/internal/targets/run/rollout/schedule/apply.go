package schedule

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
)

// Approval decides what is applied.
type Approval struct {
	// Confirm is asked once for the initial plans, and again whenever roots had to be planned again.
	Confirm func(again bool) bool
	// Unreviewed approves everything, including roots whose backend saves no plans.
	Unreviewed bool
	// Attended says that Confirm asks the user. Only then is a plan made again after someone else has changed its state.
	Attended bool
}

// Apply applies the roots' plans in order. A plan that is made on the way needs another confirmation.
func (r *Rollout) Apply(ctx context.Context, approval Approval) error {
	if r.Destroys && r.IsBlocked() { // the dependents of a protected root would be destroyed first
		return ErrIncomplete
	}
	needsApproval := func(root *Root) bool {
		isApplicable := root.Status == summary.Planned && (len(root.plan.Plan) > 0 || approval.Unreviewed)
		return !root.approved && (isApplicable || root.Status == summary.Unchanged && root.Encrypts)
	}
	for again := false; ctx.Err() == nil; again = true {
		if err := r.CheckDistinct(); err != nil { // planning finds the addresses that Locate could not
			return err
		}
		pending := slices.ContainsFunc(r.Roots, needsApproval)
		if !pending && again || pending && !approval.Unreviewed && !approval.Confirm(again) {
			break
		}
		r.hasApproval = r.hasApproval || pending || approval.Unreviewed
		for _, root := range r.Roots {
			root.approved = root.approved || needsApproval(root)
		}
		r.applyRound(ctx, approval)
		r.markProvisional()
	}
	if slices.ContainsFunc(r.Roots, (*Root).isUnfinished) {
		return ErrIncomplete
	}
	return nil
}

// isUnfinished reports whether a root is neither as its code describes it, nor excluded by the team.
func (root *Root) isUnfinished() bool { return !root.settled && root.Status != summary.Excluded }

func (root *Root) isAbandoned() bool {
	isStopped := root.Status == summary.Failed || root.Status == summary.Skipped || root.Status == summary.Interrupted
	return isStopped && root.retry == never
}

// applyRound takes each root as far as it can go without another confirmation.
func (r *Rollout) applyRound(ctx context.Context, approval Approval) {
	open := slices.DeleteFunc(slices.Clone(r.Roots), func(root *Root) bool { return !root.isUnfinished() || root.isAbandoned() })
	if len(open) > 0 && len(open) < len(r.Roots) && !r.Quiet { // which explains why the count starts again
		fmt.Fprintf(r.Log, "Continuing with %d of %d roots\n", len(open), len(r.Roots))
	}
	round := r.startRound(open)
	defer round.stop()
	round.trials = r.trialsOfProduction()
	slots := make(chan struct{}, r.Jobs)
	var group sync.WaitGroup
	for _, root := range open {
		group.Go(func() {
			var log string
			if round.awaitPredecessors(root) && round.awaitTrials(root) {
				slots <- struct{}{}
				round.start(root)
				log = round.advance(ctx, root, approval)
				<-slots
			}
			round.finish(root, log)
		})
	}
	group.Wait()
}

// awaitPredecessors waits for the roots before one, and reports whether all are settled.
func (r *round) awaitPredecessors(root *Root) bool {
	var unsettled *Root
	for _, other := range r.predecessors(root) {
		r.await(other)
		if other.Status == summary.Excluded || other.isHeld { // its state stays as this root's plan has read it
			continue
		}
		if other.isAbandoned() {
			if root.Status != summary.Failed {
				root.set(summary.Skipped, "needs "+other.Label)
			}
			root.retry = never
			return false
		}
		if !other.settled {
			unsettled = other
		}
	}
	if unsettled != nil && root.Status != summary.Failed {
		root.Provisional = true
		root.Note = summary.ProvisionalNote + "needs " + unsettled.Label
	}
	return unsettled == nil
}

// advance applies a root whose predecessors are settled, or plans it again if its plan is no longer current.
func (r *round) advance(ctx context.Context, root *Root, approval Approval) (log string) {
	retry := root.retry
	root.retry = never
	root.Provisional = false
	switch {
	case retry == afterUpstream && !slices.ContainsFunc(r.Upstream.Transitive(root.Label), r.hasApplied):
		return "" // it would fail again
	case retry != never, root.Status == summary.Waiting:
		if log = r.planAgain(ctx, root, "new plan"); !root.approved {
			return log
		}
	case root.Status == summary.Unchanged && r.Destroys: // its inputs may be gone
		root.settled = true
		return ""
	case root.Status == summary.Planned && !root.approved:
		root.Note = r.speculativeNote(root)
		return ""
	case root.Encrypts && !root.approved:
		return ""
	}
	log, change := r.execute(ctx, root)
	if approval.Attended && root.isOvertaken(log) {
		root.approved = false // even an equal plan may undo that change
		change = savedplan.NewerState
	}
	if change == savedplan.None {
		return log
	}
	if log = r.planAgain(ctx, root, "new plan. "+string(change)+" has changed"); !root.approved {
		return log
	}
	if log, change = r.execute(ctx, root); change != savedplan.None {
		root.set(summary.Failed, "its inputs keep changing; nothing was applied")
	}
	return log
}

// isOvertaken reports whether terraform has refused a plan without flags, because its state has changed. One with flags stays failed.
func (root *Root) isOvertaken(log string) bool {
	return root.Status == summary.Failed && tfcli.Log(log).RefusesStalePlan() && len(root.plan.Record.Flags) == 0
}

// execute applies an approved plan, or confirms an empty one that need not be applied, unless it is stale.
func (r *round) execute(ctx context.Context, root *Root) (log string, stale savedplan.Change) {
	request := step.Request{Action: step.Apply, Record: root.plan.Record, Plan: root.plan.Plan, Archives: root.plan.Archives}
	request.Shown = root.plan.JSON
	switch {
	case root.Status == summary.Unchanged && (!root.Encrypts || len(root.plan.Plan) == 0):
		request = step.Request{Action: step.Check, Record: root.plan.Record}
	case len(root.plan.Plan) == 0:
		request.Action = step.PlanAndApply
	}
	earlier := slices.Concat(slices.Collect(maps.Keys(request.Record.Earlier)), slices.Collect(maps.Keys(request.Record.Watched)))
	if request.Action.Applies() { // a round is long, and other runs may apply the upstream roots meanwhile
		r.states.forget(slices.Concat(earlier, r.Upstream[root.Label])...)
		defer r.states.forget(root.Label)
	}
	request.Lease = r.Lease
	request.Earlier = r.versions(ctx, earlier)
	request.Watched = r.states.outputDigests(ctx, slices.Collect(maps.Keys(request.Record.Watched)))
	request.Known = r.states.read(ctx, r.Upstream[root.Label])
	response, log, ok := r.call(ctx, root, request)
	switch {
	case !ok:
	case response.Stale == savedplan.OtherState:
		root.set(summary.Failed, fmt.Sprintf("the plan is for another state than %s; nothing was applied", response.Record.State))
	case response.Stale != savedplan.None:
		return "", response.Stale
	default:
		r.settle(root, request.Action, log)
	}
	return log, savedplan.None
}

func (r *round) settle(root *Root, action step.Action, log string) {
	root.settled = true
	root.Note = r.encryptionNote(root)
	if action == step.PlanAndApply { // it has made its own plan
		root.readText(log)
		root.Diff = ""
	}
	if root.Status != summary.Unchanged {
		root.Status = summary.Applied
		r.applied.Store(root.Label, true)
	}
}

func (r *Rollout) hasApplied(label string) bool {
	_, found := r.applied.Load(label)
	return found
}

// planAgain replaces a plan. The approval carries over if the new one does exactly the same.
func (r *round) planAgain(ctx context.Context, root *Root, note string) (log string) {
	old := root.plan
	wasApproved := root.approved
	wasEmpty := root.Status == summary.Unchanged
	log = r.plan(ctx, root)
	lost := old.Record.Flags.Except(root.plan.Record.Flags)
	switch {
	case root.Status != summary.Planned && root.Status != summary.Unchanged:
		root.plan.Record.Flags = old.Record.Flags
	case old.Record.State.Differs(root.State): // even an equal plan would be for other resources
		root.discardPlan()
		root.set(summary.Failed, fmt.Sprintf("it was planned for another state, %s; nothing was applied", old.Record.State))
		return ""
	case root.Status == summary.Unchanged && (wasEmpty || len(lost) == 0):
		root.settled = !root.Encrypts
		root.approved = root.Encrypts && r.hasApproval // there is nothing to review
	case wasApproved && isEquivalent(old, root.plan):
		root.approved = true
	case len(lost) > 0:
		root.discardPlan()
		root.plan.Record.Flags = old.Record.Flags
		root.set(summary.Failed, fmt.Sprintf("it has to be planned again, and TF_CLI_ARGS_plan lacks the earlier plan's %s", lost))
		return ""
	case root.Note == "":
		root.Note = note
	}
	return log
}

func isEquivalent(old, now step.Response) bool {
	return savedplan.CheckTarget(old.Record, now.Record) == savedplan.None && tfcli.SameEffect(old.JSON, now.JSON)
}
