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

// droppedProviderWarnings returns a warning for each directory that may have a state, and that required a provider in the base which it now
// neither requires nor keeps. Terraform needs the provider to destroy its resources. A revert causes this: it takes the provider out of the
// code and the record at once, so no run of the lock target sees it leave.
func droppedProviderWarnings(g gathered, c choice, base tfversions.Book) (warnings []string) {
	if len(base) == 0 {
		return nil
	}
	stateful, tool := statefulDirectories(g), g.Verify.Request.Tool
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

// howToKeep returns advice on which blocks to add to which locked.tfversions, so that dir keeps the dropped providers for its state. If dir
// no longer has a record, had is the role of its former record, and decides the file. If the record has yet to be written, the advice is to
// run the lock target first.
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
	return place.HowToKeep(dropped, g.Verify.Request.Tool)
}
