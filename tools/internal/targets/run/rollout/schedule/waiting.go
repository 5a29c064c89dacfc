package schedule

import (
	"context"
	"slices"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
)

// findAwaited turns a failed root into a waiting one if it lacks only states and outputs that earlier roots have yet to create.
func (r *round) findAwaited(ctx context.Context, root *Root, log string) {
	var awaited string
	for _, missing := range tfcli.Log(log).MissingInputs() {
		if awaited = r.supplier(ctx, root, missing); awaited == "" {
			return
		}
	}
	if awaited != "" {
		root.Status, root.Note = summary.Waiting, "terraform_remote_state lacks an output. Apply "+awaited+" first"
	}
}

// supplier returns the earliest root before one that may create what a diagnostic finds missing. It is empty if there is none.
func (r *round) supplier(ctx context.Context, root *Root, missing tfcli.MissingInput) string {
	supplies := func(c tfcli.Change) bool { return c.IsOutput() && (missing.NoState || c.Address == missing.Output) }
	for _, label := range slices.Backward(r.Upstream.Transitive(root.Label)) {
		if other := r.selected(label); other != nil {
			if r.await(other); other.Status == summary.Waiting || slices.ContainsFunc(other.Changes, supplies) {
				return label
			}
		} else if missing.NoState {
			if reading, readable := r.states.read(ctx, []string{label})[label]; readable && len(reading.Outputs) == 0 {
				return label
			}
		}
	}
	return ""
}
