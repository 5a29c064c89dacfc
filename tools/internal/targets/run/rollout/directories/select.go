package directories

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/support/parallel"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/xslices"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/run/rollout"
	"rules_tf_mirror/tools/internal/targets/run/rollout/ci"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
	"rules_tf_mirror/tools/internal/targets/run/rollout/schedule"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
)

// plan selects the directories, and plans them.
func (s Source) plan(ctx context.Context, r *schedule.Rollout, all repository, q ci.Request) {
	r.Upstream, r.Unordered = all.order()
	var pending, changedOutside []string
	if q.Recorded != nil {
		pending, changedOutside = q.Recorded.Pending, s.compareOutside(ctx, r, all, q.Recorded)
		q.Recorded.Observe(q.Recorded.Roots, all.snapshot())
	}
	r.Roots = all.roots(all.reasons(pending, changedOutside), r.Upstream)
	for _, root := range r.Roots {
		if q.Changed != "" { // otherwise the job has said why it plans all
			s.Say("%s: %s", root.Label, root.Reason)
		}
	}
	s.nameLeftOut(all, q.Changed != "")
	r.Review = all.reviewer(r.Roots, q.Located)
	r.Plan(ctx)
	if err := r.CheckDistinct(); err != nil {
		s.Say("%v", err)
	}
	r.Deleted = all.deleted(r.Roots, q.Located)
}

// restore selects the directories that an earlier job has planned, and gives them their plans.
func restore(r *schedule.Rollout, all repository, q ci.Request, saved *schedule.Saved) error {
	for _, node := range saved.Order {
		if d := all.byName[node.Label]; d == nil || !isInScope(*d) {
			return fmt.Errorf("there is a plan for %s, which this job does not deploy. Give both jobs the same variables", node.Label)
		}
		r.Roots = append(r.Roots, &schedule.Root{Node: node})
	}
	r.Upstream, r.Deleted = saved.Upstream, saved.Deleted
	r.Review = all.reviewer(r.Roots, q.Located)
	return r.Restore(saved)
}

// reasons says why each directory has to be planned: it has changed, it is pending, or it reads a pending directory or a changed state
// outside the scope.
func (all repository) reasons(pending, changedOutside []string) map[string]string {
	causes := map[string]string{}
	for _, name := range changedOutside {
		causes[name] = "its state has changed"
	}
	for _, name := range pending {
		causes[name] = graph.PendingReason
	}
	read := graph.Upstream{}
	for _, d := range all.scope() { // what lies beyond the scope has an effect only once its state changes
		read[d.Name] = all.reads[d.Name]
	}
	reasons := read.WithReaders(causes)
	for _, d := range all.Directories {
		if d.Reason != "" {
			reasons[d.Name] = d.Reason
		}
	}
	return reasons
}

// compareOutside returns the directories beyond the scope whose states have changed since the last apply. No commit shows that, because
// another pipeline may apply a change long after its merge.
func (s Source) compareOutside(ctx context.Context, r *schedule.Rollout, all repository, recorded *rollout.Recorded) (changed []string) {
	names, versions := all.outside(), map[string]string{}
	readings := parallel.Map(r.Jobs, names, func(name string) *step.Reading {
		response, log, err := step.Call(ctx, r.Launchers[name], r.Environs[name], step.Request{Action: step.Outputs})
		if err != nil {
			s.Say("warning: cannot read the state of %s, so a change of its outputs may go unnoticed: %v\n%s", name, err, log)
		}
		return response.Reading
	})
	for i, name := range names {
		if versions[name] = recorded.Outside[name]; readings[i] != nil && readings[i].Version != versions[name] {
			versions[name] = readings[i].Version
			changed = append(changed, name)
		}
	}
	for _, d := range all.scope() {
		for _, name := range xslices.Filter(d.Likely, func(name string) bool { return !isInScope(*all.byName[name]) }) {
			s.Say("warning: %s may read the state of %s, which this pipeline neither deploys nor can identify. "+
				"After its outputs change, plan with --all", d.Name, name)
		}
	}
	recorded.ObserveOutside(versions)
	return changed
}

// nameLeftOut logs the changed directories that this pipeline does not deploy.
func (s Source) nameLeftOut(all repository, hasBase bool) {
	var outside []string
	for _, d := range all.Directories {
		switch {
		case d.Reason == "", isInScope(d):
		case d.IsInRoot:
			s.Say("%s is left out, because %s deploys it", d.Name, d.Targets[0])
		case hasBase:
			s.Say("%s is left out, because --root does not select it, although %s", d.Name, d.Reason)
		default:
			outside = append(outside, d.Name)
		}
	}
	if len(outside) > 0 {
		s.Say("--root leaves out %s", printable.Few(outside))
	}
}

// snapshot returns the whole scope for the record, which keeps only the directories that it is given.
func (all repository) snapshot() deployment.Snapshot {
	now := deployment.Snapshot{Addresses: map[string]stateaddr.Address{}}
	for _, d := range all.scope() {
		now.Addresses[d.Name] = d.State
	}
	return now
}

// reviewer returns schedule.Rollout.Review. It refuses the state of another directory, as after copying that directory
// without editing its backend: the plan would replace all its resources. located has the addresses of the last applies.
func (all repository) reviewer(selected []*schedule.Root, located map[string]stateaddr.Address) func(*summary.Result) string {
	isSelected := xslices.Set(xslices.Map(selected, func(root *schedule.Root) string { return root.Label }))
	return func(result *summary.Result) string {
		former := located[result.Label]
		if former.Same(result.State) {
			return ""
		}
		for _, name := range all.names {
			address, declared := located[name], all.byName[name].State
			mayHaveMoved := isSelected[name] && declared.IsKnown() && declared.Workspace == result.State.Workspace
			if !address.IsKnown() || mayHaveMoved {
				address = declared
			}
			if name != result.Label && address.Same(result.State) {
				return "it has the same state as " + name + ". Give each directory its own"
			}
		}
		if former.Differs(result.State) {
			result.Note = fmt.Sprintf("its state was %s, whose resources remain unless that state has been moved", former)
		}
		return ""
	}
}

// deleted returns the directories that no longer exist, except those whose state a planned root has taken over.
func (all repository) deleted(planned []*schedule.Root, located map[string]stateaddr.Address) []string {
	names := slices.Compact(slices.Sorted(slices.Values(slices.AppendSeq(slices.Clone(all.Deleted), maps.Keys(located)))))
	return xslices.Filter(names, func(name string) bool {
		isContinued := func(root *schedule.Root) bool { return root.State.Same(located[name]) }
		return all.byName[name] == nil && !slices.ContainsFunc(planned, isContinued)
	})
}
