package config

import (
	"slices"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
)

func TestGeneratedToolRequirements(t *testing.T) {
	for _, c := range []struct {
		name, constraint string
		excludes         []bool // OpenTofu 1.12, for each requirement
	}{
		{"versions.tofu", "1.8.5", []bool{true}},
		{"versions.tf", "1.8.5", []bool{false}},
		{"versions.tofu", "= " + UnknownText, nil},
	} {
		u := Unit{File: t.TempDir() + "/terragrunt.hcl", Generated: []GeneratedFile{{Name: c.name}}}
		if !u.Generated[0].Parse(`terraform { required_version = "`+c.constraint+`" }`, u.File, 1, provider.OpenTofu) {
			t.Fatalf("%+v is invalid", c)
		}
		var got []bool
		for _, required := range (&gatherer{Tool: provider.OpenTofu}).readCopy(u).toolRequirements {
			got = append(got, required.Excludes(provider.OpenTofu, "1.12.6"))
		}
		if !slices.Equal(got, c.excludes) {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
