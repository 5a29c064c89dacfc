package schedule

import (
	"testing"

	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
)

func TestProductionFollowsTheOthers(t *testing.T) {
	for name, c := range map[string]struct {
		before, after summary.Status // of dev, when the round starts and ends
		stage         Stage
		isLate        bool  // dev depends on prod
		upstream      *Root // which this run has applied
		want          bool
	}{
		"dev is applied":      {before: summary.Planned, after: summary.Applied, stage: Production, want: true},
		"dev waits":           {before: summary.Waiting, after: summary.Planned, stage: Production, want: true},
		"its apply fails":     {before: summary.Planned, after: summary.Failed, stage: Production},
		"its plan has failed": {before: summary.Failed, after: summary.Planned, stage: Production},
		"hotfix":              {before: summary.Planned, after: summary.Failed, stage: Hotfix, want: true},
		"upstream has a hotfix": {
			before: summary.Planned, after: summary.Failed, stage: Production, upstream: &Root{Stage: Hotfix}, want: true,
		},
		"upstream has the same change": {before: summary.Planned, after: summary.Failed, stage: Production, upstream: &Root{settled: true}},
		"dev depends on prod":          {before: summary.Failed, after: summary.Failed, stage: Production, isLate: true, want: true},
	} {
		prod, dev := &Root{Label: "prod", Status: summary.Planned, Stage: c.stage, approved: true}, &Root{Label: "dev", Status: c.before}
		r := &Rollout{Roots: []*Root{prod, dev}, Upstream: graph.Upstream{"prod": {"net"}}}
		if c.isLate {
			dev.After = []string{"prod"}
		}
		if c.upstream != nil {
			c.upstream.Label, r.Roots = "net", append(r.Roots, c.upstream)
			r.applied.Store("net", true)
		}
		round := &round{Rollout: r, trials: r.trialsOfProduction()}
		dev.Status, dev.settled = c.after, c.after == summary.Applied
		if got := round.awaitTrials(prod); got != c.want || prod.isHeld == c.want {
			t.Errorf("%s: prod goes on: %t, want %t", name, got, c.want)
		}
	}
}
