package pin

import (
	"fmt"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
)

// allocationsOfLead counts the work for the call of a registry module in the last of some levels of local modules, while no level has a
// version. Each level calls the next one width times.
func allocationsOfLead(t *testing.T, levels, width int) float64 {
	var c collection
	var below []string
	for level := levels; level >= 0; level-- {
		c.members = append(c.members, member{dir: fmt.Sprint("l", level), calls: strings.Join(below, " "), hasRoot: level == 0})
		below = append(below, fmt.Sprint("l", level))
	}
	in := c.input(t)
	count := 1
	for _, consumer := range in.Consumers {
		if consumer.IsRoot {
			continue // it shares the Config of its module
		}
		for i := range count {
			consumer.Config.Calls = append(consumer.Config.Calls, config.RemoteCall{
				Source: "acme/net/aws", Version: "~> 1.0", Address: fmt.Sprint("module.m", i), File: "last/main.tf", Line: 1,
			})
		}
		count *= width
	}
	chooser := newChooser(in, nil, NewCatalog(provider.Terraform, in.Now.Facts).Answers)
	last := in.Consumers[0]
	return testing.AllocsPerRun(1, func() {
		if use := chooser.chooseCall(last, last.Config.Calls[0]); use.Source == "" || use.Version != "" {
			t.Fatalf("got %+v, want a use that waits for its callers", use)
		}
	})
}

func TestLeadsOfLocalModulesAreFoundOnce(t *testing.T) {
	for name, c := range map[string]struct {
		few, many, width int
		maxGrowth        float64
	}{
		"a chain":       {few: 6, many: 12, width: 1, maxGrowth: 5},
		"doubled calls": {few: 3, many: 5, width: 2, maxGrowth: 10},
	} {
		few, many := allocationsOfLead(t, c.few, c.width), allocationsOfLead(t, c.many, c.width)
		if many > c.maxGrowth*few {
			t.Errorf("%s: %v allocations for %d levels, and %v for %d", name, few, c.few, many, c.many)
		}
	}
}
