package rootset

import (
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/targets/model/inventory"
)

// withLatestPins updates the pins of the entries that may take the place of a rule: those whose rule is gone, and any that --moved names.
func (s *Set) withLatestPins(old inventory.Inventory, roots []inventory.Root) inventory.Inventory {
	stays := map[string]bool{}
	for _, root := range roots {
		stays[root.Label] = root.HasRule || root.IsUnread
	}
	old.Roots = slices.Clone(old.Roots)
	for i, e := range old.Roots {
		if !stays[e.Label] || len(s.options.Moves) > 0 {
			old.Roots[i] = s.head.withRulePins(e)
		}
	}
	return old
}

// reportRestoredPins prints the pins that only the inventory has.
func (s *Set) reportRestoredPins() {
	for _, r := range s.All {
		if _, isRestored := r.restoredLists(); !isRestored {
			continue
		}
		e := r.match.Entry
		if rule := s.head.pinnedRule(e.Label); rule == nil || !rule.HasPinsOf(*e) {
			s.findings.Warn("%s takes its pins from %s, which may be behind its former rule. Check them: %s",
				r.Label(), inventory.FileName, strings.Join(slices.Concat(e.Providers, e.Modules), ", "))
		}
	}
}
