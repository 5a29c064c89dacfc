package pin

import (
	"maps"
	"testing"
)

func TestAddOtherNames(t *testing.T) {
	whole := Moves{"a": "b", "a/terragrunt.hcl": "b/terragrunt.hcl", "a/terragrunt.hcl.json": "b/terragrunt.hcl.json"}
	for name, c := range map[string]struct{ named, want Moves }{
		"directory":           {Moves{"a": "b"}, whole},
		"unit":                {Moves{"a/terragrunt.hcl": "b/terragrunt.hcl"}, whole},
		"unit to root module": {Moves{"a/terragrunt.hcl": "b"}, whole},
		"code and unit, to two places": {
			Moves{"a": "b", "a/terragrunt.hcl": "c/terragrunt.hcl"},
			Moves{"a": "b", "a/terragrunt.hcl": "c/terragrunt.hcl", "a/terragrunt.hcl.json": "b/terragrunt.hcl.json"},
		},
		"code to one place, and the unit to a root module in another": {
			Moves{"a": "b", "a/terragrunt.hcl": "c"},
			Moves{"a": "b", "a/terragrunt.hcl": "c", "a/terragrunt.hcl.json": "b/terragrunt.hcl.json"},
		},
		"directory that stays": {Moves{"stays": "b"}, Moves{"stays": "b"}},
		"label":                {Moves{"//a:dev": "//b:dev"}, Moves{"//a:dev": "//b:dev"}},
	} {
		t.Run(name, func(t *testing.T) {
			c.named.AddOtherNames(map[string]bool{"stays": true, "b": true})
			if !maps.Equal(c.named, c.want) {
				t.Errorf("got %v, want %v", c.named, c.want)
			}
		})
	}
}
