package schedule

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"sync"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
)

// Plan plans all roots. Planning changes no output, so a root need not wait for those before it.
func (r *Rollout) Plan(ctx context.Context) {
	round := r.startRound(r.Roots)
	defer round.stop()
	slots := make(chan struct{}, r.Jobs)
	var group sync.WaitGroup
	for _, root := range r.Roots {
		slots <- struct{}{} // in order, so that no root waits for one that has no slot
		group.Go(func() {
			round.start(root)
			log := round.plan(ctx, root)
			if root.Status == summary.Failed && !r.Destroys {
				round.findAwaited(ctx, root, r.Upstream.Transitive(root.Label), log)
			}
			if root.Status == summary.Failed && len(root.After) > 0 && !r.Destroys {
				root.retry = afterUpstream
			}
			if root.Status == summary.Waiting { // terraform's error is expected, and the note names what is missing
				log = ""
			}
			<-slots
			round.awaitUpstreamPlans(root)
			round.finish(root, log)
		})
	}
	group.Wait()
	for _, root := range r.Roots {
		round.findUnorderedAwaited(ctx, root)
	}
	r.markProvisional()
}

// awaitUpstreamPlans holds the result of an empty plan back until it is known whether the outputs that it has read will change.
func (r *round) awaitUpstreamPlans(root *Root) {
	if root.Status != summary.Unchanged || r.Destroys {
		return
	}
	for _, label := range r.Upstream.Transitive(root.Label) {
		if other := r.selected(label); other != nil {
			r.await(other)
			root.Provisional = root.Provisional || other.changesOutputs()
		}
	}
}

// plan replaces a root's plan, and returns what the user should see of it.
func (r *round) plan(ctx context.Context, root *Root) (log string) {
	request := step.Request{Action: step.Plan, JSON: r.KeepJSON, ArchiveDir: r.ArchiveDir, Variables: tfcli.PlannedVariables(root.plan.JSON)}
	request.Left = root.leftStates()
	request.Record = root.plan.Record
	if r.keepsPlans() { // before planning, so that a change during it counts
		request.Earlier = r.versions(ctx, r.Upstream.Transitive(root.Label))
	}
	if r.keepsPlans() || !r.ReadsOwnInputs {
		request.Known = r.states.read(ctx, r.Upstream[root.Label])
	}
	request.Diff = r.Diff
	root.discardPlan()
	var ok bool
	if root.plan, root.log, ok = r.call(ctx, root, request); !ok {
		root.plan.Record = root.failedRecord()
		if root.Status == summary.Failed && root.needsExplanation() { // terraform's advice may lead to an empty state
			root.log += "\n\nThe state address has changed.\n" + r.explainRelocation(root)
		}
		return root.log
	}
	r.states.offer(ctx, root.Label, root.plan.Reading)
	if err := r.summarize(root); err != nil {
		root.set(summary.Failed, err.Error())
	}
	if refusal := r.checkRelocation(root); refusal != "" {
		return refusal
	}
	if refusal := r.checkUnread(root); refusal != "" {
		return refusal
	}
	if refusal := r.review(root); refusal != "" {
		return refusal
	}
	if r.Diff && root.plan.Changes {
		r.addDiff(ctx, root)
	}
	if root.Status == summary.Unchanged && !tfcli.Log(root.log).HasWarning() {
		return ""
	}
	return root.log
}

// review fails a root whose new plan Rollout.Review refuses, and returns the reason.
func (r *Rollout) review(root *Root) (refusal string) {
	if r.Review == nil {
		return ""
	}
	if refusal = r.Review(&root.Result); refusal != "" {
		root.discardPlan()
		root.plan.Record = root.failedRecord()
		root.set(summary.Failed, refusal)
	}
	return refusal
}

func (root *Root) failedRecord() savedplan.Description {
	return savedplan.Description{Outcome: savedplan.Failed, State: root.State, Flags: root.located.Flags}
}

func (root *Root) discardPlan() {
	root.plan = step.Response{}
	root.log = ""
	root.approved = false
	root.Note = ""
	root.Partial = false
	root.Provisional = false
	root.Encrypts = false
	root.Diff = ""
	root.Extent = tfcli.Extent{}
	root.Counts = nil
	root.Changes = nil
	root.Checks = nil
	root.BeforeApply = nil
}

// markProvisional notes which plans the pending output changes may invalidate.
func (r *Rollout) markProvisional() {
	if r.Destroys { // each root is applied before its upstream roots change
		return
	}
	var changing []string
	for _, root := range r.Roots {
		if !root.settled && root.changesOutputs() {
			changing = append(changing, root.Label)
		}
	}
	for _, root := range r.Roots {
		if root.settled {
			continue
		}
		upstream := r.Upstream.Transitive(root.Label)
		if i := slices.IndexFunc(upstream, func(label string) bool { return slices.Contains(changing, label) }); i >= 0 {
			root.Provisional = true
			root.Note = cmp.Or(root.Note, summary.ProvisionalNote+"outputs of "+upstream[i]+" will change")
		} else if len(upstream) == 0 && r.Advice.Order != "" && root.readsRemoteState() &&
			slices.ContainsFunc(changing, func(label string) bool { return label != root.Label }) {
			root.Note = cmp.Or(root.Note, "unordered: it uses terraform_remote_state; "+r.Advice.Order)
		}
	}
}

func (root *Root) changesOutputs() bool {
	return slices.ContainsFunc(root.Changes, tfcli.Change.IsOutput)
}

func (root *Root) readsRemoteState() bool {
	return bytes.Contains(root.plan.JSON, []byte(`"terraform_remote_state"`)) || tfcli.Log(root.log).ReadsRemoteState()
}

// summarize derives a root's result from its plan.
func (r *Rollout) summarize(root *Root) (err error) {
	record := root.plan.Record
	root.State = cmp.Or(record.State, root.State)
	root.Partial = record.Flags.IsPartial()
	root.BeforeApply = record.BeforeApply
	switch {
	case !root.plan.Changes:
		root.Status = summary.Unchanged
		root.Counts = &tfcli.Counts{}
		root.Encrypts = record.Encrypts && !root.isHosted()
		root.Note = cmp.Or(root.Note, r.encryptionNote(root))
	case len(root.plan.Plan) == 0:
		root.set(summary.Planned, r.speculativeNote(root))
		root.readText(root.log)
	default:
		if root.Changes, err = tfcli.ReadChanges(root.plan.JSON); err != nil {
			return err
		}
		root.Status = summary.Planned
		root.Counts = tfcli.Count(root.Changes)
	}
	if record.Mocks != "" {
		root.Note = "planned with mocks for " + record.Mocks + ", so this plan is not applied"
	}
	if root.plan.Changes {
		root.Extent = root.plan.Extent(root.Changes)
	}
	if root.Checks = root.plan.Checks.Override(r.overridesOf(root)); root.Checks.Block() {
		root.Status = summary.Failed
	}
	return nil
}

// encryptionNote is for an empty plan that would encrypt the state with a new key, if its backend had saved it.
func (r *Rollout) encryptionNote(root *Root) string {
	if root.plan.Record.OnlyEncrypts() && root.isHosted() {
		return "its state keeps its key; to change that: " + r.Advice.Command(root.Label, "apply")
	}
	return ""
}

func (root *Root) isHosted() bool { return tfcli.Backend{Type: root.State.Backend}.IsHosted() }

// readText takes the changes from a log. They are unknown if it cannot be read.
func (root *Root) readText(log string) {
	var ok bool
	root.Counts = nil
	if root.Changes, ok = tfcli.ReadPlanText(log); ok {
		root.Counts = tfcli.Count(root.Changes)
	}
}

func (r *Rollout) speculativeNote(root *Root) string {
	if r.Destroys {
		return "speculative plan; to apply: " + r.Advice.Command(root.Label, "destroy")
	}
	return "speculative plan; to apply: " + r.Advice.Command(root.Label, "apply")
}
