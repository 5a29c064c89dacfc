package syncer

import (
	"testing"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
)

func TestOtherVersionSatisfiesRequiredVersion(t *testing.T) {
	request := &fact.Request{Tool: provider.Terraform, Tools: []fact.Tool{
		{Name: "terraform", Version: "1.15.5"}, {Name: "terraform", Version: "1.5.7"}, {Name: "tflint", Version: "0.62.1"},
	}}
	for constraint, want := range map[string]bool{"~> 1.5.0": true, "~> 1.6.0": false, "< 1.0": false} {
		var dir config.Directory
		dir.ToolRequirements = []config.ToolRequirement{{File: "main.tf", Line: 2, Constraint: constraint}}
		if got := fitsAnyTool(&dir, request, nil); got != want {
			t.Errorf("%s: got %t, want %t", constraint, got, want)
		}
	}
}
