package rollout

import (
	"context"
	"regexp"
	"slices"
	"strings"
)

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
