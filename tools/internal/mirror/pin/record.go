package pin

import (
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
)

// This file says which facts belong in the record of mirror_json (see fact.Decisions), and which elements of a record count.
//
// Guarantee: with the record laid over them, any facts give each entry the same version, and the plain name of a Git ref the same commit.

// RecordOf returns the decisions among some facts: the versions of ranges, and the commits under the plain names of Git refs that may move.
func RecordOf(facts fact.Facts, tool provider.Tool) fact.Decisions {
	record := fact.Decisions{}
	for key := range facts {
		if !leavesChoice(key, tool) {
			continue
		}
		if decision := facts.Decision(key); fact.CheckDecision(key, decision) == nil { // locking reports a malformed fact
			record[key] = decision
		}
	}
	return record
}

// leavesChoice reports whether the fact of a key could rightly get another value if it were lost.
func leavesChoice(key string, tool provider.Tool) bool {
	about := fact.ParseKey(key)
	if fact.IsCommitKey(key) {
		return MayMove(about.Source, tool)
	}
	// A module has a selection even for an exact version, which it writes as a provider does.
	return about.Topic == fact.SelectionTopic && Requirement{Provider, about.Source, about.Constraint}.Exact() == ""
}

// StrayKeys returns the sorted keys of a record that leave no choice, such as that of an archive. Locking writes no such element.
func StrayKeys(record fact.Decisions, tool provider.Tool) []string {
	return except(slices.Sorted(maps.Keys(record)), func(key string) bool { return leavesChoice(key, tool) })
}

// RecordInUse returns the elements of a record that a manifest needs. The others are left over from an edit or a merge, and select nothing.
// While a module has yet to be fetched, its nested calls are unknown, so the elements of all modules count.
func RecordInUse(record fact.Decisions, manifest *fact.Request, facts fact.Facts) fact.Decisions {
	if len(record) == 0 {
		return nil
	}
	used := maps.Clone(record)
	for _, key := range StrayKeys(record, manifest.Tool) {
		delete(used, key)
	}
	facts = used.Over(facts)
	isUsed, isComplete := module.DecidingKeys(facts, manifest.Tool, manifest.Modules)
	for _, e := range EntriesOf(manifest, facts) {
		isUsed[e.Key()] = true
	}
	maps.DeleteFunc(used, func(key, _ string) bool {
		mayBeNested := !isComplete && fact.ParseKey(key).Subject == fact.OfModule
		return !isUsed[key] && !mayBeNested
	})
	return used
}
