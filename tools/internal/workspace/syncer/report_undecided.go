package syncer

import (
	"context"

	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/resolution"
)

// hideUndecided removes the versions from those additions of a failing check that locking may decide otherwise. The check chooses without
// the history, whereas locking gives a requirement that returns the version that it had.
func (r *LockReport) hideUndecided(ctx context.Context, g gathered, plan *pin.Plan) {
	if len(g.mirror.text) == 0 { // locking then recalls nothing either
		return
	}
	isUndecided := plan.SourcesToRecall(g.past(ctx), g.history(nil).MayLackPast(ctx))
	for _, changes := range [][]resolution.Change{r.Pending, r.Diff} {
		for i, c := range changes {
			if c.Action == resolution.Added && isUndecided[c.Source] {
				changes[i].New = ""
			}
		}
	}
}
