package locktarget

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// droppedProviderWarnings names the providers that a directory requires in the base, and now neither requires nor keeps. A revert takes a
// provider out of the code and the record at once, so no run of the lock target sees it leave. Terraform needs it to destroy its resources.
func droppedProviderWarnings(g gathered, c choice, base tfversions.Book) (warnings []string) {
	if len(base) == 0 {
		return nil
	}
	stateful, tool := statefulDirectories(g), g.Lock.Request.Tool
	for _, consumer := range c.plan.Consumers {
		if consumer.Gathered && !consumer.IsMatched && !consumer.Listed && !consumer.FollowsCallers() { // the requirements name its path
			stateful[consumer.LockDir()] = true
		}
	}
	byHand := c.plan.HandWrittenEntries()
	for _, dir := range slices.Sorted(maps.Keys(base)) {
		dropped := base[dir].Blocks.Where(func(b tfversions.Block) bool {
			return b.Kind == fact.OfProvider && b.State == tfversions.Required && len(c.Book[dir].Parts().Of(b.Source)) == 0 &&
				len(c.Book[dir].Parts().Of(fact.Counterpart(b.Source, tool))) == 0 &&
				!slices.ContainsFunc(byHand, func(e pin.Entry) bool { return e.Source == b.Source })
		})
		if len(dropped) == 0 || !stateful[dir] || base[dir].Role == tfversions.SharedModule {
			continue
		}
		names := xslices.Map(dropped, func(b tfversions.Block) string { return pin.Short(b.Source, tool) })
		warnings = append(warnings, fmt.Sprintf("%s no longer requires %s, and does not keep that for its state, as after a revert. "+
			"If the state has such resources, init will fail. In that case, %s",
			dir, strings.Join(names, ", "), howToKeep(g, c, dir, base[dir].Role, dropped)))
	}
	return warnings
}

// howToKeep gives a directory without a record the role that it had.
func howToKeep(g gathered, c choice, dir string, had tfversions.Role, dropped tfversions.Blocks) string {
	place := tfversions.Place{Dir: dir, Home: dir}
	switch stored, stack := g.input.Now.Book[dir], stackFiles(g)[dir]; {
	case g.mirror.file.IsFormer(), stored == nil && c.Book[dir] != nil: // a record with only those blocks would hide the other versions
		return "run `" + hub.LockCommand() + "`. This check then prints the block to add."
	case stored != nil:
		place.Home, place.Role, place.ID = g.records.homes[dir], stored.Role, stored.ID
	case stack != "" && path.Dir(stack) != dir:
		place.Home, place.Role = path.Dir(stack), tfversions.GeneratedUnit
	case had == tfversions.Directory && dir != path.Dir(g.mirror.name):
		place.Home, place.Role = path.Dir(g.mirror.name), had
	}
	return place.HowToKeep(dropped, g.Lock.Request.Tool)
}
