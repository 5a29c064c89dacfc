package root

import (
	"testing"

	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
)

// From 1.11, OpenTofu compares terraform.tfvars with the plan, although the target's variable file has overridden it.
func TestSavedPlanKeepsItsVariables(t *testing.T) {
	p := withTofu(t)
	p.write("live/terraform.tfvars", `text = "own"`)
	p.VarFiles = []string{p.runfile("prod.tfvars", `text = "first"`)}
	plan := p.step(step.Request{Action: step.Plan})
	if applied := p.step(step.Request{Action: step.Apply, Plan: plan.Plan, Record: plan.Record}); applied.NotStarted {
		t.Fatalf("not applied: %+v", applied)
	}
	p.want(0, "first", "output")

	p.VarFiles = []string{p.runfile("prod.tfvars", `text = "second"`)}
	p.ok("plan")
	p.ok("apply")
	p.want(0, "second", "output")
}
