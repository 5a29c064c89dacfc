package sbom

import (
	"testing"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/resolution"
)

func TestPackageURLOfTools(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]string{
		"terraform":                            "pkg:golang/github.com/hashicorp/terraform@v1.11.5",
		"tofu":                                 "pkg:golang/github.com/opentofu/opentofu@v1.11.5",
		"terragrunt":                           "pkg:golang/github.com/gruntwork-io/terragrunt@v1.11.5",
		"tflint":                               "pkg:golang/github.com/terraform-linters/tflint@v1.11.5",
		"terraform-docs":                       "pkg:golang/github.com/terraform-docs/terraform-docs@v1.11.5",
		"tflint-ruleset/Acme/tflint-ruleset-a": "pkg:golang/github.com/acme/tflint-ruleset-a@v1.11.5",
		"unknown":                              "",
	} {
		if got := newComponent(&resolution.Node{Kind: fact.OfTool, Source: name, Version: "1.11.5"}).PackageURL; got != want {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
}
