package history

import (
	"maps"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/mirror/pin"
)

// unlisted returns the targets that are going to list their versions, and have no list to start from.
func unlisted(targets []*pin.Target, lists map[string]pin.Lists) []*pin.Target {
	return slices.DeleteFunc(slices.Clone(targets), func(t *pin.Target) bool { return !t.Listed || !lists[t.Label].IsAbsent() })
}

// restore returns, by label, what the unlisted targets listed in an earlier revision. A target without a rule may have had another
// name there: a regenerated tf_module is named after its directory.
func restore(targets []*pin.Target, now, earlier map[string]pin.Lists) map[string]pin.Lists {
	type group struct {
		pkg    string
		isRoot bool
	}
	restored := map[string]pin.Lists{}
	take := func(label, former string) {
		lists := earlier[former]
		lists.Former = former
		lists.IsRecalled = true
		restored[label] = lists
	}
	added, gone := map[group][]string{}, map[group][]string{}
	byLabel := map[string]*pin.Target{}
	for _, t := range unlisted(targets, now) {
		if lists := earlier[t.Label]; !lists.IsAbsent() && lists.IsRoot == t.IsRoot {
			take(t.Label, t.Label)
		} else if mayHaveHadOtherName(t, now) {
			g := group{pin.PackageOf(t.Label), t.IsRoot}
			added[g] = append(added[g], t.Label)
			byLabel[t.Label] = t
		}
	}
	for label, lists := range earlier {
		_, hasRule := now[label]
		if !hasRule && !lists.IsAbsent() && restored[label].IsAbsent() {
			g := group{pin.PackageOf(label), lists.IsRoot}
			gone[g] = append(gone[g], label)
		}
	}
	for g, labels := range added {
		for range 2 { // the second round pairs two that are left
			for old, label := range pin.FindRenames(gone[g], labels) {
				if mayContinue(byLabel[label], old) {
					take(label, old)
					gone[g] = without(gone[g], old)
					labels = without(labels, label)
				}
			}
		}
	}
	return restored
}

// mayHaveHadOtherName reports whether a target is being regenerated. A root that joins the rules of a package is new, unless package
// buildgen has found the one that it continues.
func mayHaveHadOtherName(t *pin.Target, now map[string]pin.Lists) bool {
	if _, hasRule := now[t.Label]; hasRule {
		return false
	}
	_, hasModuleRule := now[t.Directory().Label]
	return !hasModuleRule || t.IsOnlyRoot()
}

// mayContinue reports whether a target can be a rule of its package that is gone. An environment with files of its own is not just any
// that is left over.
func mayContinue(t *pin.Target, label string) bool {
	pkg := pin.PackageOf(label)
	return !t.HasOwnFiles || pin.NamesResemble(strings.TrimPrefix(label, pkg), strings.TrimPrefix(t.Label, pkg))
}

// directoriesOf returns those of the targets' configurations and BUILD files.
func directoriesOf(targets []*pin.Target) []string {
	dirs := map[string]bool{}
	for _, t := range targets {
		if t.Dir != "" {
			dirs[t.Dir] = true
		}
		if t.Label != "" {
			dirs[pin.DirectoryOf(t.Label)] = true
		}
	}
	return slices.Sorted(maps.Keys(dirs))
}

func without(labels []string, label string) []string {
	return slices.DeleteFunc(labels, func(other string) bool { return other == label })
}
