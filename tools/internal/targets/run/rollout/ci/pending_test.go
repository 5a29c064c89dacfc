//go:build unix

package ci

import (
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
)

func TestFailedPlanBlocksNoOther(t *testing.T) {
	p := newPipeline(t)
	p.states = map[string]string{"//db:tf": "db", "//app:tf": "app"}
	p.statuses = map[string]summary.Status{"//app:tf": summary.Failed}
	plans, err := p.tryPlan(p.job(), Selection{})
	p.fails(err, errPlans)
	p.equal(strings.Contains(p.log.String(), idOf(plans.archive)), true)
	p.apply(plans, errApply, "//app:tf")

	applied := p.sh("git -C dev rev-parse HEAD")
	p.commit()
	p.statuses = nil
	next := p.plan()
	p.equal(next.Changed, applied)
	p.equal(next.Recorded.Pending, []string{"//app:tf"})
	p.apply(next, nil)
	p.equal(len(p.plan().Recorded.Pending), 0)
}

func TestEmptyPlansNeedNoApproval(t *testing.T) {
	p := newPipeline(t)
	p.states = map[string]string{"//db:tf": "db", "//app:tf": "app"}
	p.statuses = map[string]summary.Status{"//db:tf": summary.Unchanged, "//app:tf": summary.Excluded}
	first := p.plan()
	p.equal(strings.Contains(p.log.String(), idOf(first.archive)), true) // only an approved job can write the first record
	p.apply(first, nil)
	recorded := p.sh("git -C origin for-each-ref refs/applied")

	p.commit()
	plans := p.plan()
	p.equal(strings.Contains(p.log.String(), idOf(plans.archive)), false)
	p.must(p.approved(plans).apply(t.Context())) // a manual job can be started all the same
	p.equal(p.sh("git -C origin for-each-ref refs/applied"), recorded)
}

func TestRecordOfAnotherKind(t *testing.T) {
	p := newPipeline(t)
	p.apply(p.plan(), nil)
	j := p.job()
	j.Kind = Directories
	_, err := p.tryPlan(j, Selection{})
	p.fails(err, ErrOtherKind)
}
