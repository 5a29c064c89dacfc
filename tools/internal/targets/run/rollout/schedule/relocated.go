package schedule

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/shell"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
)

// hazard is why the plan of a root with a new address is refused.
type hazard string

const (
	noHazard     hazard = ""
	emptyState   hazard = "is empty"
	foreignState hazard = "was another root's"
)

// hazardOf decides whether a plan creates or destroys resources because the state has not come along to the root's new address.
func hazardOf(moved deployment.Relocation, prior tfcli.Prior, counts tfcli.Counts) hazard {
	hasNothing := prior.Empty || prior.Objects == 0 && counts.Add > 0 // also if the state cannot be read
	createsOrDestroys := counts.Add+counts.Replace+counts.Destroy > 0
	switch {
	case hasNothing:
		return emptyState
	case moved.TakenFrom != "" && createsOrDestroys:
		return foreignState
	}
	return noHazard
}

// leftStates returns the states that the root's own plan looks into. A former address may also come from CI's record of the job's
// environment, or from plans that an earlier release has saved.
func (root *Root) leftStates() []inventory.Left {
	former := root.Former
	if len(root.Left) > 0 || former == nil || former.Holder != "" {
		return root.Left
	}
	entry := inventory.Entry{Label: former.Label, State: former.State}
	return []inventory.Left{{Entry: entry, ContinuedBy: []string{root.Label}, IsOwn: !former.Uncertain}}
}

// needsExplanation reports whether a root has failed with a new address, and its log does not name the ways on.
func (root *Root) needsExplanation() bool {
	return root.Former != nil && !root.Former.Uncertain && !slices.Contains(root.plan.Explained, root.Former.Location())
}

// assumedCounts returns those of the plan. A speculative plan whose text cannot be read may add anything.
func (root *Root) assumedCounts() tfcli.Counts { return *cmp.Or(root.Counts, &tfcli.Counts{Add: 1}) }

// checkRelocation fails a root that has just been planned, if it has exchanged states with another. It returns the explanation.
func (r *Rollout) checkRelocation(root *Root) (log string) {
	isExchanged := root.Former != nil && (root.Former.Holder != "" || root.Former.TakenFrom != "")
	if !isExchanged || !root.plan.Changes || r.Destroys {
		return ""
	}
	found := hazardOf(*root.Former, root.plan.Record.Prior, root.assumedCounts())
	if found == noHazard {
		return ""
	}
	root.discardPlan()
	root.plan.Record = root.failedRecord()
	root.set(summary.Failed, fmt.Sprintf("its state was %s, and the new one %s; see the log", root.Former.State, found))
	root.log = fmt.Sprintf("The new state of %s %s, so its plan would create or destroy resources only because it has moved.\n%s",
		root.Label, found, r.explainRelocation(root))
	return root.log
}

// explainRelocation names both addresses of a root, and the ways to go on. It is empty if the address has not changed.
func (r *Rollout) explainRelocation(root *Root) string {
	if root.Former == nil {
		return ""
	}
	former := *root.Former
	var b strings.Builder
	fmt.Fprintf(&b, "  before: %s, of %s\n  now:    %s\n", former.State, former.Label, root.State)
	if former.TakenFrom != "" {
		fmt.Fprintf(&b, "%s had the present address.\n", former.TakenFrom)
	}
	switch {
	case former.Holder != "":
		fmt.Fprintf(&b, "%s has the former address now. If that state is rightly its own, and %s is a copy or a new root, start anew.\n"+
			"Only if the state belongs to %[2]s, exchange the addresses. If directories have changed places, apply that by itself first.\n",
			former.Holder, root.Label)
	case former.TakenFrom != "":
		b.WriteString("To keep the state where it is, restore the former address.\n")
	default:
		b.WriteString("To keep the state where it is, restore the former address.\n")
		b.WriteString(r.migration(root))
	}
	fmt.Fprintf(&b, "To start anew and leave the former resources alone, add to %s:\n    %s,", root.Label, former.Declaration())
	return b.String()
}

// migration needs no record of the former backend, which a new checkout and a renamed target lack.
func (r *Rollout) migration(root *Root) string {
	former := root.Former.State
	if stateaddr.IsOutline(former) {
		return r.migrationByFile(root)
	}
	advice := deployment.MigrationAdvice(root.Label, former, root.State) + "\n"
	if former.Backend == tfcli.Local {
		advice += "Run it in the checkout that has the former state's file.\n"
	}
	return advice
}

// migrationByFile is for a former state that only the former code can reach.
func (r *Rollout) migrationByFile(root *Root) string {
	adopt := fmt.Sprintf("bazel run %s -- init -reconfigure", root.Label)
	if workspace := root.State.Workspace; workspace != "" && workspace != tfcli.DefaultWorkspace { // init fails until it exists
		adopt = fmt.Sprintf("TF_CLI_ARGS_init=\"$TF_CLI_ARGS_init -reconfigure\" bazel run %s -- workspace select -or-create %s",
			root.Label, shell.Word(workspace))
	}
	return fmt.Sprintf("To copy the state, run at commit %s:\n    bazel run %s -- state pull > moved.tfstate\n"+
		"and with the present code:\n    %s\n    bazel run %s -- state push moved.tfstate\n", r.Base, root.Former.Label, adopt, root.Label)
}
