package schedule

import (
	"context"

	"rules_tf_mirror/tools/internal/format/planview"
	"rules_tf_mirror/tools/internal/run/rollout/summary"
)

// addDiff gives a root the text of its plan, as others may see it.
func (r *round) addDiff(ctx context.Context, root *Root) {
	secrets := planview.NewSecrets()
	log := root.log
	if isHosted := len(root.plan.JSON) == 0; isHosted {
		log = planview.WithoutColors(log)
	} else if err := secrets.AddPlan(root.plan.JSON); err != nil {
		root.set(summary.Failed, err.Error())
		return
	}
	for _, reading := range r.states.read(ctx, r.Upstream.Transitive(root.Label)) {
		for _, output := range reading.Outputs {
			if output.Sensitive {
				secrets.AddJSON(output.Value)
			}
		}
	}
	root.Diff = secrets.Mask(planview.Extract(log))
}
