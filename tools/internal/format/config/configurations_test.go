package config

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tools/internal/format/provider"
)

func TestProviderConfigurations(t *testing.T) {
	t.Parallel()
	dir := write(t, `-- main.tf --
terraform {
  required_providers { cloud = { source = "acme/aws" } }
}
variable "regions" { default = { a = 1, b = 2 } }
locals {
  role = "${local.role}${aws_iam_role.it[0].arn}"
}
resource "aws_iam_role" "it" { provider = cloud }
provider "cloud" { profile = "${path.module}${terraform.workspace}${[for r in var.regions : r.name][0]}" }
provider "cloud" {
  alias = "late"
  assume_role { role_arn = local.role }
}
provider "cloud" {
  alias    = "each"
  for_each = var.regions
  region   = each.key
}
module "one" {
  source = "./legacy"
  host   = data.http.it.body
}
module "two" {
  source = "./legacy"
  host   = module.one.host
}
-- override.tf --
provider "cloud" {
  alias  = "late"
  region = data.http.region.body
}
-- legacy/main.tf.json --
{"variable": {"host": {}}, "provider": {"helm": {"kubernetes": {"host": "${var.host}", "token": "${data.http.own.body}"}}}}
`)
	c, err := Read(dir, Options{Base: dir, Tool: provider.OpenTofu, Records: true})
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, p := range c.ProviderConfigurations {
		got = append(got, fmt.Sprintf("%s %t [%s]", p.Provider.Short(provider.OpenTofu), p.IsDefault, p.WaitsFor))
	}
	want := []string{
		"acme/aws true []", "acme/aws false [aws_iam_role.it data.http.region]", "acme/aws false []", "acme/aws false []",
		"hashicorp/helm false [data.http.it module.one.data.http.own]", "hashicorp/helm false [module.one.host module.two.data.http.own]",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}
