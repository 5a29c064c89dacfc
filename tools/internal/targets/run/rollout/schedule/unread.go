package schedule

import (
	"fmt"

	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
)

// checkUnread fails a root that has just been planned from an empty state, if the base does not tell whether it had another. It
// returns the explanation.
func (r *Rollout) checkUnread(root *Root) (log string) {
	if !root.FormerUnknown || !root.plan.Changes || r.Destroys {
		return ""
	}
	if hazardOf(deployment.Relocation{}, root.plan.Record.Prior, root.assumedCounts()) == noHazard {
		return ""
	}
	root.discardPlan()
	root.plan.Record = root.failedRecord()
	root.set(summary.Failed, "its state is empty, and its former address is unknown; see the log")
	root.log = fmt.Sprintf("The state of %s is empty: %s\nCommit %s cannot be read, so it may have had another, whose resources this plan "+
		"would create again. A warning names the cause; a partial clone needs access to its remote.\n"+
		"If the root is new, plan and apply it without --changed: bazel run //:roots -- apply %[1]s",
		root.Label, root.State, r.Base)
	return root.log
}
