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
// The record takes precedence over the facts. So whichever facts are restored, each entry keeps its version, and the plain name of a Git
// ref keeps its commit.

// RecordOf returns what the record in mirror_json repeats from some facts: the version selected for each constraint that is not exact, and
// the commit under the plain name of each Git ref that may move.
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

// leavesChoice reports whether a fact's key stands for a choice that could turn out differently if the fact were lost: the version for a
// constraint that is not exact, or the commit of a Git ref that may move.
func leavesChoice(key string, tool provider.Tool) bool {
	about := fact.ParseKey(key)
	if fact.IsCommitKey(key) {
		return MayMove(about.Source, tool)
	}
	// Exact is always empty for a module. Its exact versions have a provider's syntax, so the constraint is parsed as a provider's.
	return about.Topic == fact.SelectionTopic && Requirement{Provider, about.Source, about.Constraint}.Exact() == ""
}

// StrayKeys returns the sorted keys that do not belong in the record of mirror_json, because they stand for no choice, as for an archive or
// an exact version. The lock target writes no such element.
func StrayKeys(record fact.Decisions, tool provider.Tool) []string {
	return except(slices.Sorted(maps.Keys(record)), func(key string) bool { return leavesChoice(key, tool) })
}

// RecordInUse returns the elements of mirror_json's record that the entries and modules of a manifest need. The other elements are left
// over from an edit or a merge, and select nothing. While a module has yet to be fetched, its nested calls are unknown, so the elements of
// all modules count.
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
