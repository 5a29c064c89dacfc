package check

import (
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/provider"
)

func TestProviderInstancesWithoutValue(t *testing.T) {
	p := newProject(t, provider.OpenTofu, testtools.Tofu(t))
	const instances = `variable "env" {}
locals { regions = { prod = ["east", "west"] } }
provider "terraform" {
  alias = "by"
  for_each = toset(
    local.regions[var.env]
  )
}
resource "terraform_data" "it" {
  for_each = setsubtract(local.regions[var.env], [])
  provider = terraform.by[each.key]
}
`
	p.write("live/main.tf", instances)
	p.want(0, "TF_VAR_env", "validate")
	p.want(1, "Invalid index", "validate", "-var=env=dev")
	p.write("live/main.tf", instances+"output \"it\" { value = var.undeclared }\n")
	p.want(1, "main.tf line 13", "validate")

	p.write("live/main.tf", instances)
	p.write("live/main.tftest.hcl", `run "first" {}`)
	p.want(0, "1 passed", "test", "-var=env=prod")
}
