package syncer

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/workspace/buildtree"
)

// templateNotes names the repositories whose text a run adds to the lock file, and the stacks that could be locked without a directive.
func templateNotes(g gathered, locked fact.Facts) (lines []string) {
	directive := "# " + buildtree.Spell(buildtree.TerragruntDirective) + " " + buildtree.ListedValue
	before := catalogsIn(g.facts)
	if added := slices.DeleteFunc(catalogsIn(locked), func(url string) bool { return slices.Contains(before, url) }); len(added) > 0 {
		lines = append(lines, fmt.Sprintf("MODULE.bazel.lock gets the text of templates from %s. To keep that private and unlocked instead, "+
			"add `%s` to the BUILD file above the stacks, and run this again before you commit.", strings.Join(added, ", "), directive))
	}
	if listed := g.rules.units.Listed; len(listed) > 0 {
		lines = append(lines, fmt.Sprintf("the remote templates of %s can be locked, with their text, if you remove `%s`.",
			abridged(listed), directive))
	}
	return lines
}

// catalogsIn returns the repositories of the recorded templates.
func catalogsIn(facts fact.Facts) (urls []string) {
	for key := range facts {
		if name, file, _ := fact.CutModuleCallsKey(key); filekind.IsUnitFile(file) || path.Base(file) == filekind.StackFile {
			url, _, _ := strings.Cut(module.Shown(name), "?")
			urls = append(urls, url)
		}
	}
	return distinct(urls)
}

// omittedUnits counts the selected units that a view or a report lacks. Nothing tells how many an unread stack would generate.
func omittedUnits(g gathered, plan *pin.Plan) []string {
	count := 0
	for _, dir := range g.rules.units.Omitted {
		if plan.Upgrade.Selects(&pin.Target{Dir: dir}) {
			count++
		}
	}
	for _, t := range plan.Targets {
		if t.IsUnit() && t.Config.HasUnresolved() && plan.Upgrade.Selects(t) {
			count++
		}
	}
	if count == 0 {
		return nil
	}
	return []string{fmt.Sprintf("units and nested stacks that are left out because they are not locked: %d", count)}
}
