package locktarget

import (
	"encoding/json"
	"fmt"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// templateNotes names the stacks that could be locked without a directive, and says if a run removes the text of templates.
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

// hasTemplateText reports whether any template has a fact of generation 17.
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

// omittedUnits counts the selected units that a view or a report lacks. Nothing tells how many an unread stack would generate.
func omittedUnits(g gathered, plan *pin.Plan) []string {
	isSelected := func(dir string) bool { return plan.Upgrade.Selects(&pin.Consumer{Dir: dir}) }
	isUnresolved := func(c *pin.Consumer) bool { return c.IsUnit() && c.Config.HasUnresolved() && plan.Upgrade.Selects(c) }
	count := xslices.Count(g.rules.units.Omitted, isSelected) + xslices.Count(plan.Consumers, isUnresolved)
	if count == 0 {
		return nil
	}
	return []string{fmt.Sprintf("units and nested stacks that are left out because they are not locked: %d", count)}
}
