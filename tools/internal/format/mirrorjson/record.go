package mirrorjson

import (
	"fmt"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
)

// addDecision reads an element of the record. Two branches may each have added the same one.
func (f *File) addDecision(key, version, commit string) error {
	decision := version
	if fact.IsCommitKey(key) {
		decision = commit
	}
	if version != "" && commit != "" {
		return fmt.Errorf(`%q has both a "version" and a "commit"`, key)
	}
	if err := fact.CheckDecision(key, decision); err != nil {
		return err
	}
	if other, isRepeated := f.Record[key]; isRepeated && other != decision {
		return fmt.Errorf("%q is locked twice, at %s and at %s; remove one element", key, other, decision)
	}
	if f.Record == nil {
		f.Record = fact.Decisions{}
	}
	f.Record[key] = decision
	return nil
}

// recordElements returns the record in the order of its keys. Each element has four lines, so that unchanged lines separate any two
// decisions, and Git merges the changes of neighbors without a conflict.
func recordElements(record fact.Decisions) (elements []string) {
	for _, key := range slices.Sorted(maps.Keys(record)) {
		member := "version"
		if fact.IsCommitKey(key) {
			member = "commit"
		}
		elements = append(elements, fmt.Sprintf("{\n    \"locked\": %s,\n    %q: %s\n  }", fact.Encode(key), member, fact.Encode(record[key])))
	}
	return elements
}

// mergeRecords gives each key the decision of the side that has changed it. If both have, it keeps ours, and leaves the choice to locking.
func mergeRecords(base, ours, theirs fact.Decisions) fact.Decisions {
	merged := fact.Decisions{}
	maps.Copy(merged, ours)
	for key, decision := range theirs {
		if ours[key] == "" || ours[key] == base[key] {
			merged[key] = decision
		}
	}
	return merged
}
