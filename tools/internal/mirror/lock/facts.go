package lock

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/resolve"
	"rules_tf_mirror/tools/internal/mirror/trust"
)

// sourceOf returns the source of a provider or module that a key is about, or the name of a tool. It is "" for other
// facts.
func sourceOf(key string) string { return fact.ParseKey(key).Source }

// failure returns why an entry has no answer, or lacks the package of a platform. A refusal comes first.
func (r *run) failure(e *resolve.Entry) error {
	if e.Err != nil {
		return e.Err
	}
	first := e.Release.Err
	for _, platform := range r.Request.Platforms {
		err := e.Release.Failed[platform]
		if err != nil && (first == nil || fact.KindOf(err).Refused() && !fact.KindOf(first).Refused()) {
			first = err
			if !namesPackage(err) {
				first = fact.Errorf(fact.KindOf(err), "%s for %s: %w", e.Release, platform, err)
			}
		}
	}
	return first
}

// namesPackage reports whether an error is about one package, and so names it.
func namesPackage(err error) bool {
	var refusal *trust.Refusal
	return errors.As(err, &refusal) || fact.KindOf(err) == fact.NoPackage
}

// failures returns the sources and tools with a failure.
func (r *run) failures() map[string]bool {
	failed := map[string]bool{}
	for _, e := range r.result.Entries {
		if r.failure(e) != nil {
			failed[e.Address.String()] = true
		}
	}
	for _, a := range r.tools {
		if a.Err != nil {
			failed[a.Name] = true
		}
	}
	for _, a := range r.modules {
		if a.Err != nil {
			failed[a.Package()] = true
		}
	}
	return failed
}

// requires reports whether the manifest has an entry of a source.
func (r *run) requires(source string) bool {
	return slices.ContainsFunc(r.result.Entries, func(e *resolve.Entry) bool { return e.Address.String() == source })
}

// wanted returns the facts that the lockfile is to have: those that answer the manifest, and what outlives versions.
// The facts of a source with a failure stay as they are, and so do those of a source that it may have been meant to name.
func (r *run) wanted() fact.Facts {
	failed := r.failures()
	answered := map[string]bool{}
	for key := range r.result.Facts {
		answered[sourceOf(key)] = true
	}
	wanted := fact.Facts{}
	for key, raw := range r.own {
		about := fact.ParseKey(key)
		source := about.Source
		isFormerSigner := about.Topic == fact.SignerTopic && !r.requires(source)
		mayBeMisspelled := len(failed) > 0 && !answered[source]
		mayBeNeeded := (r.KeepAll || mayBeMisspelled) && r.recorded[key] != nil && about.Topic != fact.RetryTopic
		if about == (fact.Key{}) || failed[source] || isFormerSigner || mayBeNeeded {
			wanted[key] = raw
		}
	}
	for key, raw := range r.result.Facts {
		switch {
		case failed[sourceOf(key)]:
		case sameEphemeral(r.recorded[key], raw), fact.SameContent(key, r.recorded[key], raw):
			wanted[key] = r.recorded[key]
		default:
			wanted[key] = raw
		}
	}
	return r.withoutPrivateURLs(wanted)
}

// sameEphemeral reports whether two facts about a package differ in nothing but an address that changes with each
// answer. Such an address is only for people.
func sameEphemeral(a, b json.RawMessage) bool {
	withoutAddress := func(raw json.RawMessage) json.RawMessage {
		var members map[string]any
		if json.Unmarshal(raw, &members) != nil || members["ephemeral"] != true {
			return nil
		}
		delete(members, "download_url")
		return fact.Encode(members)
	}
	a, b = withoutAddress(a), withoutAddress(b)
	return a != nil && fact.Same(a, b)
}

// merge returns the facts to write. Facts that somebody has changed since they were judged are an error: they would
// have been judged otherwise.
func (r *run) merge(now fact.Facts) (fact.Facts, error) {
	if !maps.EqualFunc(now, r.recorded, fact.Same) {
		return nil, fmt.Errorf("%s was changed while its providers were verified; run this again", r.Lockfile)
	}
	return r.wanted(), nil
}

// compareFacts notes where the recorded facts are not what verification gives.
func (r *run) compareFacts() {
	if !r.hasFacts {
		return
	}
	failed, wanted := r.failures(), r.wanted()
	current := r.withoutPrivateURLs(r.recorded)                 // those only get a warning
	gone, unverified := map[string][]string{}, map[string]int{} // by source
	for _, key := range slices.Sorted(maps.Keys(union(r.recorded, wanted))) {
		recorded, found := current[key], wanted[key]
		topic := fact.ParseKey(key).Topic
		var lines []string
		switch {
		case topic == fact.RetryTopic, fact.Same(recorded, found):
			continue
		case r.Base != "" && recorded != nil && fact.Same(r.recorded[key], r.committed[key]):
			continue // who could change the base is trusted
		case recorded == nil && topic == fact.HashTopic && len(r.DependencyLocks) == 0:
			continue // only a dependency lock needs it
		case recorded == nil && topic == fact.SignerTopic && !r.requires(sourceOf(key)):
			continue // the base may be newer, and know more providers
		case recorded == nil && r.committed[key] != nil:
			gone[sourceOf(key)] = append(gone[sourceOf(key)], key)
			continue
		case found == nil && failed[sourceOf(key)]:
			unverified[sourceOf(key)]++
			continue
		case found == nil:
			lines = []string{"- " + string(shownFact(key, recorded)), "nothing in MODULE.bazel needs it; the lock target removes it"}
		default:
			lines = r.changedFact(key, recorded, found)
			if topic == fact.HashTopic && strings.HasPrefix(lines[0], "- ") {
				lines = append(lines, "if a dependency lock has the same wrong hash, delete this fact before you run the "+
					"lock target, which trusts a hash that both agree on")
			}
		}
		r.report.differ(r.Lockfile, key, lines...)
	}
	for _, source := range slices.Sorted(maps.Keys(unverified)) {
		r.report.differ(r.Lockfile, source,
			fmt.Sprintf("not in %s, and could not be verified (facts: %d); see the error", r.Base, unverified[source]))
	}
	for _, source := range slices.Sorted(maps.Keys(gone)) {
		name, revision := source, cmp.Or(r.Base, "HEAD")
		if len(gone[source]) == 1 {
			name = gone[source][0]
		}
		r.report.differ(r.Lockfile, name, fmt.Sprintf("missing, but present in %s (facts: %d)", revision, len(gone[source])),
			fmt.Sprintf("`git checkout %s -- %s` restores the facts; the lock target would resolve them from scratch",
				revision, filepath.Base(r.Lockfile)))
	}
}

func union(a, b fact.Facts) fact.Facts {
	all := maps.Clone(a)
	maps.Copy(all, b)
	return all
}

// changedFact shows two values of a fact, member by member. A URL is shown in full only if a server has just supplied it.
func (r *run) changedFact(key string, old, new json.RawMessage) []string {
	left, right := members(old), members(new)
	shownLeft, shownRight := members(shownFact(key, old)), right
	if r.failures()[sourceOf(key)] || r.reuse(key) {
		shownRight = members(shownFact(key, new))
	}
	names := maps.Clone(left)
	maps.Copy(names, right)
	var lines []string
	for _, name := range slices.Sorted(maps.Keys(names)) {
		if left[name] == right[name] {
			continue
		}
		if left[name] != "" {
			lines = append(lines, "- "+name+shownLeft[name])
		}
		if right[name] != "" {
			lines = append(lines, "+ "+name+shownRight[name])
		}
	}
	return lines
}

// members returns the members of a fact, those of objects in it as zh.linux_amd64. A value that is no object is one
// member without a name.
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
