package rollout

import (
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
	"rules_tf_mirror/tools/internal/targets/run/rollout/schedule"
)

// Recorded is what CI knows of earlier applies. It is a "before" also for a run without --changed.
type Recorded struct {
	Roots   deployment.Snapshot
	Located map[string]stateaddr.Address // by label, the addresses as the job's environment completed them
	Commit  string                       // of the last apply, complete or not; empty if it is unknown
	// Observe receives the two snapshots that the run compares.
	Observe func(before, now deployment.Snapshot)

	Reverted []string          // later commits, whose changes count too: a root may have been applied by hand as one of them describes it
	Hotfixes []string          // those of Pending that a failure before production does not hold; only for plain directories
	Pending  []string          // the roots that may differ from what Commit describes
	Outside  map[string]string // the versions of the states that the roots read beyond their scope; only for plain directories
	// ObserveOutside receives the versions that those states have now.
	ObserveOutside func(map[string]string)
	// ObserveUncommitted receives the plain directories whose plans may differ from those of HEAD, because the checkout has edits.
	ObserveUncommitted func(labels []string)
}

// over completes the record with what the code of the base says. The record wins, since it has what was applied.
func (r *Recorded) over(base deployment.Snapshot) deployment.Snapshot {
	s := deployment.Snapshot{Addresses: map[string]stateaddr.Address{}, Modules: map[string]string{}}
	maps.Copy(s.Addresses, base.Addresses)
	maps.Copy(s.Modules, base.Modules)
	for _, label := range r.Pending { // the base was never applied to it, so its state may not have come along
		delete(s.Addresses, label)
		delete(s.Modules, label)
	}
	for label, address := range r.Roots.Addresses {
		if _, isInBase := s.Addresses[label]; address.Backend != "" || !isInBase {
			s.Addresses[label] = address
			s.Modules[label] = r.Roots.Modules[label]
		}
	}
	return s
}

func (r *Recorded) stillLocated(now deployment.Snapshot) map[string]stateaddr.Address {
	located := map[string]stateaddr.Address{}
	for label, address := range r.Located {
		hasMovedInCode := r.Roots.Addresses[label].Differs(now.Addresses[label])
		if address.IsKnown() && !hasMovedInCode && !slices.Contains(now.Abandoned, address.Location) {
			located[label] = address
		}
	}
	return located
}

// markRelocated finds the roots that the job's environment has given another address, as with a new bucket in TF_CLI_ARGS_init.
func (s codeStates) markRelocated(roots []*schedule.Root) {
	for _, root := range roots {
		if former := s.located[root.Label]; root.Former == nil && former.Differs(root.State) {
			root.Former = &deployment.Relocation{Label: root.Label, State: former}
		}
	}
}

// withDeleted adds the recorded roots that no longer exist. No commit may have had them.
func withDeleted(deleted []string, recorded deployment.Snapshot, whole *graph.Graph) []string {
	for label := range recorded.Addresses {
		if !slices.Contains(whole.Roots, label) {
			deleted = append(deleted, label)
		}
	}
	slices.Sort(deleted)
	return slices.Compact(deleted)
}
