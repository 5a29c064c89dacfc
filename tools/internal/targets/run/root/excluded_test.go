package root

import (
	"testing"

	"rules_tf_mirror/tools/internal/serve/packages/stage"
)

func TestExcludedReleaseIsNotPlanned(t *testing.T) {
	p := withTerraform(t)
	p.useProviders("random", "null")
	p.write("live/main.tf", `resource "random_pet" "a" {}`)
	used, ofOthers := p.mirror.Packages[0], p.mirror.Packages[1]
	p.ExcludeVersions = []string{ofOthers.Source + ":" + ofOthers.Version, used.Source + ":0.0.1"}
	p.ok("apply", "-auto-approve")

	p.ExcludeVersions = []string{used.Source + ":" + used.Version}
	p.stops(stage.ErrExcluded, "plan")
	p.stops(stage.ErrExcluded, "destroy", "-auto-approve")
	p.want(0, "random_pet.a", "state", "list")
}
