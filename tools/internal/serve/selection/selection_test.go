package selection

import (
	"testing"

	"rules_tf_mirror/tools/internal/mirror/pin"
)

func TestSelect(t *testing.T) {
	one := []string{"1.0.0"}
	for name, c := range map[string]struct {
		facts Facts
		want  Choice
	}{
		"nothing decides":   {Facts{}, Choice{"1.2.0", Newest}},
		"locked":            {Facts{Locked: one}, Choice{"1.0.0", Locked}},
		"lock file":         {Facts{Locked: one, Present: "1.1.0"}, Choice{"1.1.0", LockFile}},
		"not mirrored":      {Facts{Present: "1.5.0"}, Choice{"1.5.0", LockFile}},
		"upgrade":           {Facts{Locked: one, Present: "1.1.0", IsUpgrade: true}, Choice{"1.2.0", Newest}},
		"roots that differ": {Facts{Locked: []string{"1.0.0", "1.1.0"}}, Choice{"1.2.0", Disputed}},
	} {
		c.facts.Required = pin.Requirement{Kind: pin.Provider, Constraint: "~> 1.0"}
		c.facts.Mirrored = []string{"1.0.0", "1.1.0", "1.2.0", "2.0.0"}
		if got := Select(c.facts); got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}
