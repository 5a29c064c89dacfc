package verifier

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/hub"
)

// Rule: each verdict of compare.go other than accepted becomes a Difference. This file decides nothing about whether the check passes.
//
// A difference shows the working tree's value after "-", and the wanted value after "+". Lost and unverifiable facts are counted by source,
// because one cause usually affects all facts of a source.

// compareFacts adds a difference to the report for each fact that is not accepted.
func compareFacts(job Job, known factSets, found findings, wanted fact.Facts, report *Report) {
	if !known.hasFacts {
		return
	}
	c := newComparison(job, known, found, wanted)
	gone, unverified := map[string][]string{}, map[string]int{} // by source
	for _, key := range keysOfBoth(known.workingTree, wanted) {
		source := sourceOf(key)
		switch c.judge(key) {
		case accepted:
			continue
		case lost:
			gone[source] = append(gone[source], key)
		case unverifiable:
			unverified[source]++
		case droppedUpgrade:
			report.outdate(job.Lockfile, key, "a merge has dropped the upgrade of this module; "+hub.LockName()+" restores it")
		case unprovenSigner:
			report.outdate(job.Lockfile, key, "- "+string(shownFact(key, c.current[key])),
				"no locked version proves this new signer. "+hub.LockName()+
					" never removes a signer, so first delete this entry by hand, and commit")
		case unneeded:
			report.outdate(job.Lockfile, key, "- "+string(shownFact(key, c.current[key])),
				"nothing in MODULE.bazel needs it; "+hub.LockName()+" removes it")
		case inDoubt:
			report.outdate(job.Lockfile, key, append(changedFact(key, c.current[key], wanted[key], false),
				"this entry does not satisfy the current settings of tf.download; "+hub.LockName()+" replaces it")...)
		case leftOver:
			report.differ(job.Lockfile, key, append(changedFact(key, c.current[key], wanted[key], false),
				"its package has changed since "+job.Base+", and this entry has not; a merge can cause that")...)
		case outdated:
			report.outdate(job.Lockfile, key, c.bothValues(key)...)
		case contradicted:
			report.contradict(job.Lockfile, key, c.bothValues(key)...)
		default: // differsFromBase; a verdict without words of its own must fail the check too
			report.differ(job.Lockfile, key, c.bothValues(key)...)
		}
	}
	for _, source := range slices.Sorted(maps.Keys(unverified)) {
		text := fmt.Sprintf("could not be verified (entries: %d); see the error", unverified[source])
		if job.Base != "" {
			text = "not in " + job.Base + ", and " + text
		}
		report.differ(job.Lockfile, source, text)
	}
	for _, source := range slices.Sorted(maps.Keys(gone)) {
		name, revision := source, cmp.Or(job.Base, "HEAD")
		if len(gone[source]) == 1 {
			name = gone[source][0]
		}
		report.differ(job.Lockfile, name, fmt.Sprintf("missing, but present in %s (entries: %d)", revision, len(gone[source])),
			restoringAdvice(git.Qualify(revision), filepath.Base(job.Lockfile), c.hasNewFacts))
	}
}

// bothValues shows the working tree's value of a fact, and the wanted one.
func (c comparison) bothValues(key string) []string {
	isFromServer := !c.failedSources[sourceOf(key)] && !c.known.isTrusted(c.job)(key)
	return changedFact(key, c.current[key], c.wanted[key], isFromServer)
}

// restoringAdvice says how to get back the facts that only a revision has.
func restoringAdvice(revision, file string, hasNewFacts bool) string {
	if hasNewFacts {
		return fmt.Sprintf("first copy the entries from `git show %s:./%s`, or %s fetches them anew. "+
			"Restoring the whole file would undo your upgrades", revision, file, hub.LockName())
	}
	return fmt.Sprintf("`git checkout %s -- %s` restores the entries; %s would fetch them anew", revision, file, hub.LockName())
}

// changedFact shows two values of a fact, member by member. A URL is shown in full only if a server has just supplied it.
func changedFact(key string, old, now json.RawMessage, isFromServer bool) (lines []string) {
	left, right := members(old), members(now)
	shownLeft, shownRight := members(shownFact(key, old)), right
	if !isFromServer {
		shownRight = members(shownFact(key, now))
	}
	hasWrongMember := false
	for _, name := range keysOfBoth(left, right) {
		if left[name] == right[name] {
			continue
		}
		if left[name] != "" {
			lines = append(lines, "- "+name+shownLeft[name])
			hasWrongMember = true
		}
		if right[name] != "" {
			lines = append(lines, "+ "+name+shownRight[name])
		}
	}
	if hasWrongMember && fact.ParseKey(key).Topic == fact.HashTopic {
		lines = append(lines, "delete this entry before you run `"+hub.LockCommand()+"`, "+
			"because that command keeps a hash unless a .terraform.lock.hcl contradicts it")
	}
	return lines
}

// members returns the members of a fact by name, and those of a nested object under names such as zh.linux_amd64. A value that is not an
// object is one member without a name.
func members(raw json.RawMessage) map[string]string {
	flat := map[string]string{}
	var object map[string]json.RawMessage
	if raw == nil || json.Unmarshal(raw, &object) != nil {
		if raw != nil {
			flat[""] = string(raw)
		}
		return flat
	}
	for name, value := range object {
		var inner map[string]json.RawMessage
		if json.Unmarshal(value, &inner) != nil || inner == nil {
			flat[name] = ": " + string(fact.Encode(value))
			continue
		}
		for key, value := range inner {
			flat[name+"."+key] = ": " + string(value)
		}
	}
	return flat
}

func keysOfBoth[V any](a, b map[string]V) []string {
	keys := slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b))
	slices.Sort(keys)
	return slices.Compact(keys)
}
