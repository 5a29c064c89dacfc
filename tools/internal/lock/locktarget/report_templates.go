package locktarget

import (
	"encoding/json"
	"fmt"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// templateNotes returns a note if the run removes the text of remote templates from MODULE.bazel.lock, and a note on the stacks whose
// remote templates could be locked if a directive were removed. locked has the facts after the run, and may be nil.
func templateNotes(g gathered, locked fact.Facts) (lines []string) {
	if locked != nil && hasTemplateText(g.facts) && !hasTemplateText(locked) {
		lines = append(lines, "MODULE.bazel.lock loses the text of remote templates. Git's history still has it, so replace any secret in them.")
	}
	if listed := g.rules.units.Listed; len(listed) > 0 {
		lines = append(lines, fmt.Sprintf("the remote templates of %s can be locked if you remove `# %s %s`.",
			abridged(listed), buildtree.Spell(buildtree.TerragruntDirective), buildtree.ListedValue))
	}
	return lines
}

// hasTemplateText reports whether any fact holds the full text of a remote template, as in format generation 17.
func hasTemplateText(facts fact.Facts) bool {
	for key, raw := range facts {
		var calls fact.ModuleCalls
		isCalls := fact.ParseKey(key).Topic == fact.CallsTopic && json.Unmarshal(raw, &calls) == nil
		if isCalls && calls.Template != nil && calls.Template.HasText() {
			return true
		}
	}
	return false
}

// omittedUnits returns a warning with the number of selected units and nested stacks that a view or a report omits because they are not
// locked, or nil. An unread stack counts as one, since nothing tells how many units it would generate.
func omittedUnits(g gathered, plan *pin.Plan) []string {
	isSelected := func(dir string) bool { return plan.Upgrade.Selects(&pin.Consumer{Dir: dir}) }
	isUnresolved := func(c *pin.Consumer) bool { return c.IsUnit() && c.Config.HasUnresolved() && plan.Upgrade.Selects(c) }
	count := xslices.Count(g.rules.units.Omitted, isSelected) + xslices.Count(plan.Consumers, isUnresolved)
	if count == 0 {
		return nil
	}
	return []string{fmt.Sprintf("units and nested stacks that are left out because they are not locked: %d", count)}
}
