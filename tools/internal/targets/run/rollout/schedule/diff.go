package schedule

import (
	"bytes"
	"context"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/planview"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/xslices"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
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
	readsStates := tfcli.Log(log).ReadsRemoteState() || bytes.Contains(root.plan.JSON, []byte(`"terraform_remote_state"`))
	upstream := r.Upstream.Transitive(root.Label)
	readings := r.states.read(ctx, upstream)
	var sensitive []string
	for _, label := range upstream {
		reading, isRead := readings[label]
		if mayUse := readsStates || slices.Contains(r.Upstream[root.Label], label); mayUse && !isRead {
			root.Diff = "# The plan is only in the log. It may have sensitive outputs of " + label + ", whose state cannot be read."
			return
		}
		for name, output := range reading.Outputs {
			if output.Sensitive {
				secrets.AddJSON(output.Value)
				sensitive = append(sensitive, name)
			}
		}
	}
	if len(r.Unordered[root.Label]) > 0 {
		sensitive = append(sensitive, addUnread(secrets, root, readings)...)
	}
	secrets.AddPrevious(root.plan.Plan, sensitive) // also if the root no longer reads any state
	root.Diff = secrets.Mask(planview.Extract(log))
}

// addUnread is for a root that may read other states than those of readings. Nothing says which of their outputs are sensitive, so all
// count as such. It returns their names. Without terraform_remote_state, Terragrunt has passed them as variables.
func addUnread(secrets *planview.Secrets, root *Root, readings map[string]step.Reading) (names []string) {
	sources := tfcli.RemoteOutputs(root.plan.JSON)
	if len(sources) == 0 {
		sources = append(sources, tfcli.PlannedVariables(root.plan.JSON))
	}
	for _, values := range sources {
		for name, value := range values {
			isPublic := func(r step.Reading) bool { return !r.Outputs[name].Sensitive && r.Outputs[name].Equals(value) }
			if !xslices.Any(maps.Values(readings), isPublic) {
				secrets.AddJSON(value)
				names = append(names, name)
			}
		}
	}
	return names
}
