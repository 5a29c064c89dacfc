package root

import (
	"fmt"
	"testing"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
)

func TestProviderInstancesFromVariableFile(t *testing.T) {
	p := withTofu(t)
	p.useProviders("random")
	p.VarFiles = []string{p.runfile("prod.tfvars", `regions = ["east", "west"]`)}
	p.write("live/main.tf", `variable "regions" { type = set(string) }
provider "random" {
  alias    = "by"
  for_each = var.regions
}
resource "random_pet" "it" {
  for_each = setsubtract(var.regions, ["gone"])
  provider = random.by[each.key]
}`)
	p.want(0, "2 to add", "plan")
	p.want(0, "2 added", "apply")
	p.want(0, `random_pet.it["west"]`, "state", "list")
	p.ok("validate")
	p.want(0, "1 to add", "plan", `-var=regions=["east", "west", "north"]`)
	p.want(0, "1 added", "apply")
}

func TestReaderOnlyReads(t *testing.T) {
	p := withTerraform(t)
	p.IsReader = true
	for _, args := range [][]string{{"apply", "-auto-approve"}, {"destroy"}, {"state", "rm", "a.b"}, {"init"}, {"fmt"}, nil} {
		p.stops(errUnsupported, args...)
	}
	p.stdin = encode(step.Request{Action: step.Plan})
	p.stops(errUnsupported, step.Command)
	if !p.step(step.Request{Action: step.PlanAndApply}).NotStarted {
		t.Error("it has started an apply")
	}
	p.wantStates()
	if got := p.step(step.Request{Action: step.Outputs}).Reading.Declared; len(got) != 1 {
		t.Errorf("the outputs are %q", got)
	}
}

// startsEncryption is the step of OpenTofu's procedure that an apply has to follow.
func startsEncryption(phrase string) string {
	return fmt.Sprintf(`key_provider "pbkdf2" "it" {
  passphrase = %q
  iterations = 200000
}
method "aes_gcm" "it" { keys = key_provider.pbkdf2.it }
method "unencrypted" "old" {}
state {
  method = method.aes_gcm.it
  fallback { method = method.unencrypted.old }
}`, phrase)
}

// Without encryption, the apply after such a plan does nothing.
func TestEmptyPlanWithFlagsStartsEncryption(t *testing.T) {
	p := withTofu(t)
	p.usePackage("v1")
	p.usePush()
	p.ok("apply", "-auto-approve", "-var=round=1")
	p.logged("push prod image", "apply v1")
	p.Setenv("TF_ENCRYPTION", startsEncryption("sixteen characters"))
	p.unchanged("-var=round=1")
	p.want(0, "0 added", "apply")
	p.logged()
	if tfcli.ReadState("live/terraform.tfstate").Encrypted == "" {
		t.Error("the state is in clear text")
	}
}
