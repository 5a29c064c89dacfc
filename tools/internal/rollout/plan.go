package rollout

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"rules_tf_mirror/tools/internal/step"
)

// Plan plans all roots. Planning changes no output, so a root need not wait for those before it.
func (r *Rollout) Plan(ctx context.Context) {
	round := r.startRound(r.Roots)
	defer round.stop()
	var group errgroup.Group
	group.SetLimit(r.Jobs)
	for _, root := range r.Roots {
		group.Go(func() error {
			round.start(root)
			log := round.plan(ctx, root)
			if root.Status == Failed {
				round.findAwaited(ctx, root, log)
			}
			round.finish(root, log)
			return nil
		})
	}
	_ = group.Wait() // failures are in the roots
	r.markProvisional()
}

// plan replaces a root's plan, and returns what the user should see of it.
func (r *round) plan(ctx context.Context, root *Root) (log string) {
	root.Note, root.Counts, root.Changes, root.watched, root.approved, root.outdated = "", nil, nil, nil, false, false
	var watched map[string]string
	if r.keepsPlans() { // before planning, so that a change during it counts
		watched = r.watch(ctx, root)
	}
	var ok bool
	root.plan, root.log, ok = r.call(ctx, root, step.Request{
		Action: step.Plan, JSON: r.KeepJSON, ArchiveDir: r.ArchiveDir, Known: r.outputs.read(ctx, r.Upstream[root.Label]),
	})
	if !ok {
		return root.log
	}
	r.outputs.offer(ctx, root.Label, root.plan.Outputs)
	if err := root.summarize(); err != nil {
		root.Status, root.Note = Failed, err.Error()
	}
	if root.mayReadRemoteState() {
		root.watched = watched
	}
	if root.Status == Unchanged && !strings.Contains(root.log, "Warning: ") {
		return ""
	}
	return root.log
}

// Errors of terraform_remote_state. Some backends create an empty state at init, which then has no outputs.
var (
	missingState  = regexp.MustCompile(`^Unable to find remote state|terraform_remote_state\.\S+\.outputs is object with no attributes`)
	missingOutput = regexp.MustCompile(`(?s)^Unsupported attribute.*terraform_remote_state\.\S+\.outputs is object.*attribute named\s+"(\S+)"`)
)

// findAwaited turns a failed root into a waiting one if it lacks only states and outputs that earlier roots have yet to create.
func (r *round) findAwaited(ctx context.Context, root *Root, log string) {
	var awaited string
	for _, diagnostic := range strings.Split("\n"+log, "\nError: ")[1:] {
		if summary, _, _ := strings.Cut(diagnostic, "\n"); strings.HasSuffix(summary, ": Unable to read remote state") {
			continue // tofu adds it to the error that has the cause
		}
		if awaited = r.supplier(ctx, root, diagnostic); awaited == "" {
			return
		}
	}
	if awaited != "" {
		root.Status, root.Note = Waiting, "terraform_remote_state lacks an output. Apply "+awaited+" first"
	}
}

// supplier returns the earliest root before one that may create what a diagnostic finds missing. It is empty if there is none.
func (r *round) supplier(ctx context.Context, root *Root, diagnostic string) string {
	lacksState, output := missingState.MatchString(diagnostic), missingOutput.FindStringSubmatch(diagnostic)
	if !lacksState && output == nil {
		return ""
	}
	supplies := func(c Change) bool { return c.isOutput() && (lacksState || c.Address == output[1]) }
	for _, label := range slices.Backward(r.Upstream.Transitive(root.Label)) {
		if other := r.selected(label); other != nil {
			if r.await(other); other.Status == Waiting || slices.ContainsFunc(other.Changes, supplies) {
				return label
			}
		} else if lacksState {
			if outputs, readable := r.outputs.read(ctx, []string{label})[label]; readable && len(outputs) == 0 {
				return label
			}
		}
	}
	return ""
}

// markProvisional notes which plans the pending output changes may invalidate.
func (r *Rollout) markProvisional() {
	var changing []string
	for _, root := range r.Roots {
		if !root.settled && root.changesOutputs() {
			changing = append(changing, root.Label)
		}
	}
	for _, root := range r.Roots {
		if root.Note != "" || root.settled {
			continue
		}
		upstream := r.Upstream.Transitive(root.Label)
		if i := slices.IndexFunc(upstream, func(label string) bool { return slices.Contains(changing, label) }); i >= 0 {
			root.Note = "provisional: outputs of " + upstream[i] + " will change"
		} else if len(upstream) == 0 && root.readsRemoteState() &&
			slices.ContainsFunc(changing, func(label string) bool { return label != root.Label }) {
			root.Note = "unordered: list the roots that its terraform_remote_state reads in after"
		}
	}
}
