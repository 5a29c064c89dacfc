package pinedit

import (
	"testing"

	"rules_tf_mirror/tools/internal/mirror/pin"
)

func TestMoved(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ constraint, version, want string }{ // want is empty for a refusal
		{"5.0.0", "6.2.0", "6.2.0"},
		{"= 5.0", "6.2.0", "= 6.2.0"},
		{"5.0.0", "6.0.0-rc1", "6.0.0-rc1"},
		{"~> 5.0", "6.0.0", "~> 6.0"},
		{"~>5.0", "6.2.1", "~>6.2"},
		{"~> 5.78.0", "5.80.2", "~> 5.80.2"},
		{"~> 5.78", "5.60.1", "~> 5.60"},
		{">= 5.1 , ~> 5.0 , != 5.3.0", "6.2.0", ">= 5.1 , ~> 6.2 , != 5.3.0"},
		{"~> 6.0, ~> 6.1.0", "6.2.0", "~> 6.0, ~> 6.2.0"},
		{">= 5.0, < 6.0", "6.2.0", ""},
		{"~> 5.0, != 6.2.0", "6.2.0", ""},
		{">= 5.0", "4.0.0", ""},
		{"~> 5.0", "6.0.0-rc1", ""},
	} {
		for _, kind := range []pin.Kind{pin.Provider, pin.Module} {
			got, err := moved(pin.Requirement{Kind: kind, Constraint: c.constraint}, c.version)
			if got != c.want || (err != nil) != (c.want == "") {
				t.Errorf("%s %q for %s: got %q, %v; want %q", kind, c.constraint, c.version, got, err, c.want)
			}
		}
	}
}
