package root

import (
	"os"
	"testing"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
)

// The plan file and its JSON must agree, since a single root reads the first and //tf:roots the second.
func TestExtent(t *testing.T) {
	const reader = `data "terraform_remote_state" "it" {
  backend = "local"
  config  = { path = "../other.tfstate" }
}
`
	const both = reader + `resource "terraform_data" "it" { count = 2 }`
	withBoth(t, func(p *project) {
		check := func(name, text string, destroy bool, want tfcli.Extent) {
			p.write("live/main.tf", text)
			plan := p.step(step.Request{Action: step.Plan, Destroy: destroy})
			changes, err := tfcli.ReadChanges(plan.JSON)
			p.must(err, os.WriteFile("saved.tfplan", plan.Plan, 0o600))
			file := tfcli.ReadPlan("saved.tfplan")
			if got := plan.Extent(changes); got != want || file.Losses != tfcli.Losses(changes) {
				p.Errorf("%s: got %+v, and %d losses in the file for %v", name, got, file.Losses, changes)
			}
		}
		p.write("other.tfstate", `{"version": 4, "serial": 1, "lineage": "other"}`)
		check("new", both, false, tfcli.Extent{StartsEmpty: true})
		p.plainApply()
		check("one is left", `resource "terraform_data" "it" { count = 1 }`, false, tfcli.Extent{})
		check("renamed", `resource "terraform_data" "other" { count = 2 }`, false, tfcli.Extent{LosesAll: true})
		check("replaced", "resource \"terraform_data\" \"it\" {\ncount = 2\ntriggers_replace = 1\n}", false, tfcli.Extent{LosesAll: true})
		check("destroyed", both, true, tfcli.Extent{LosesAll: true})
	})
}
