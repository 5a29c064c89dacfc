package schedule

import (
	"context"
	"slices"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/xslices"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
)

// findAwaited turns a failed root into a waiting one if it lacks only states and outputs that some earlier roots have yet to create.
func (r *round) findAwaited(ctx context.Context, root *Root, earlier []string, log string) {
	var awaited string
	for _, missing := range tfcli.Log(log).MissingInputs() {
		if awaited = r.supplier(ctx, earlier, missing); awaited == "" {
			return
		}
	}
	if awaited != "" {
		root.Status, root.Note = summary.Waiting, "it reads an output that does not exist yet. Apply "+awaited+" first"
	}
}

// findUnorderedAwaited is findAwaited for the selected roots that one may read without following them. All must have been planned,
// because two of them may read each other.
func (r *round) findUnorderedAwaited(ctx context.Context, root *Root) {
	selected := xslices.Filter(r.Unordered[root.Label], func(label string) bool { return r.selected(label) != nil })
	if root.Status == summary.Failed && len(selected) > 0 && !r.Destroys {
		r.findAwaited(ctx, root, slices.Concat(r.Upstream.Transitive(root.Label), selected), root.log)
	}
}

// supplier returns the last of some earlier roots that may create what a diagnostic finds missing. It is empty if there is none.
func (r *round) supplier(ctx context.Context, earlier []string, missing tfcli.MissingInput) string {
	supplies := func(c tfcli.Change) bool { return c.IsOutput() && (missing.NoState || c.Address == missing.Output) }
	for _, label := range slices.Backward(earlier) {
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
