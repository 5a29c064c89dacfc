package filekind

import (
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
)

// kindsOf returns all kinds of a name, sorted.
func kindsOf(name string, tool provider.Tool) string {
	var kinds []string
	for kind, matches := range map[string]bool{
		"auto-loaded":   IsAutoLoaded(name),
		"configuration": IsConfiguration(name, tool),
		"finder":        IsFinderFile(name),
		"includable":    MayBeIncluded(name),
		"never data":    IsNeverData(name),
		"override":      IsOverride(name, tool),
		"result":        IsResultName(name),
		"secret":        IsSecretName(name),
		"test":          IsTest(name, tool),
		"tool":          IsToolFile(name),
		"unit":          IsUnitFile(name),
	} {
		if matches {
			kinds = append(kinds, kind)
		}
	}
	slices.Sort(kinds)
	return strings.Join(kinds, ", ")
}

func TestNames(t *testing.T) {
	for _, c := range []struct {
		names, want string
		onlyTofu    bool // Terraform gives these names no kind
	}{
		{names: "main.tf main.tf.json a.b.tf nooverride.tf override_a.tf", want: "configuration"},
		{names: "main.tofu main.tofu.json", want: "configuration", onlyTofu: true},
		{names: "override.tf a_override.tf a_override.tf.json", want: "configuration, override"},
		{names: "override.tofu a_override.tofu.json", want: "configuration, override", onlyTofu: true},
		{names: ".main.tf .a_override.tf main.tf~ #main.tf# main.tf.bak main.TF main.tftpl"},
		{names: "a.tftest.hcl a.tftest.json", want: "test"},
		{names: "a.tofutest.hcl a.tofutest.json", want: "test", onlyTofu: true},
		{names: "terraform.tfvars terraform.tfvars.json a.auto.tfvars a.auto.tfvars.json", want: "auto-loaded, secret"},
		{names: "prod.tfvars auto.tfvars prod.tfvars.json prod.tfbackend ci.tfrc user.bazelrc", want: "secret"},
		{names: ".env prod.env .env.local .envrc .netrc .terraformrc .tofurc", want: "secret"},
		{names: "a.tfstate a.tfstate.backup a.tfstate.123.backup tfplan a.tfplan a.tfplan.json", want: "never data, result"},
		{names: "a.tfstate.old my-tfplan plan.out .terraform.lock.hcl", want: "never data"},
		{names: "BUILD BUILD.bazel MODULE.bazel.lock tf_inventory.json", want: "never data"},
		{names: ".git terraform.tfstate.d .terraform.tfstate.lock.info", want: "never data, tool"},
		{names: ".terraform .bazel-tf .tfmirror-replaced", want: "tool"},
		{names: ".gitignore .terraform-version BUILD.md env terraform.tfvars.example tfplan.sh"},
		{names: ".DS_Store ._main.tf", want: "finder"},
		{names: "terragrunt.hcl terragrunt.hcl.json", want: "includable, unit"},
		{names: "root.hcl root.hcl.json my-terragrunt.hcl", want: "includable"},
		{names: "terragrunt.stack.hcl .tflint.hcl .a.tftest.hcl a.tfmock.hcl a.pkr.hcl a.nomad.hcl a.tm.hcl"},
	} {
		wants := map[provider.Tool]string{provider.Terraform: c.want, provider.OpenTofu: c.want}
		if c.onlyTofu {
			wants[provider.Terraform] = ""
		}
		for tool, want := range wants {
			for name := range strings.FieldsSeq(c.names) {
				if got := kindsOf(name, tool); got != want {
					t.Errorf("%s with %s: got %q, want %q", name, tool, got, want)
				}
			}
		}
	}
}

func TestLoadedFilesAndTheirOrder(t *testing.T) {
	isFile := map[string]bool{"directory.tf": false, "z.tofu": false, GeneratedPrefix + "override.tf": true}
	for name := range strings.FieldsSeq("a_override.tf main.tf main.tofu main.tf.json z.tf a.tftest.hcl a.tofutest.hcl b.tftest.hcl") {
		isFile[name] = true
	}
	for _, c := range []struct {
		kind Kind
		tool provider.Tool
		want string
	}{
		{Configuration, provider.Terraform, "main.tf main.tf.json z.tf a_override.tf"},
		{Configuration, provider.OpenTofu, "main.tf.json main.tofu z.tf a_override.tf"},
		{Test, provider.Terraform, "a.tftest.hcl b.tftest.hcl"},
		{Test, provider.OpenTofu, "a.tofutest.hcl b.tftest.hcl"},
	} {
		if got := strings.Join(ReadingOrder(c.kind.Select(isFile, c.tool)), " "); got != c.want {
			t.Errorf("%s loads %q, want %q", c.tool, got, c.want)
		}
	}
}
