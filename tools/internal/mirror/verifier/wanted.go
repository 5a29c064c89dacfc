package verifier

import (
	"encoding/json"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/resolve"
)

// Rule: the lock file should have the facts that this run has verified or trusted. Other stored facts go, with these exceptions:
//
//   - A version that has failed keeps the facts that it had, and gets no new ones. So an outage unlocks nothing.
//   - The signers of a provider stay after its last version has gone, so that the provider meets the same signers if it returns.
//   - If the manifest may be incomplete or misspelled, the facts that it may have meant stay.
//
// For example, after an upgrade of widget from 1.0.0 to 1.2.0, the facts of 1.0.0 go. While 1.0.0 is selected, an outage of its
// registry leaves them in place.

// wantedFacts returns the facts that the lock file should have. The mode Write records them, and a check compares the working tree with
// them.
func wantedFacts(job Job, known factSets, found findings) fact.Facts {
	failed := found.failedSources()
	verified := verifiedFacts(found)
	wanted, isAllLocked := factsOfFailures(job, known, found)
	answered := map[string]bool{}
	for key := range verified {
		answered[sourceOf(key)] = true
	}
	stays := func(key string) bool {
		about := fact.ParseKey(key)
		switch {
		case fact.IsStackKey(key):
			return false
		case about == fact.Key{}:
			return true // this version of rules_tf_mirror does not know the key
		case about.Topic == fact.SignerTopic:
			return failed[about.Source] || !found.requires(about.Source)
		case about.Topic == fact.RetryTopic:
			return failed[about.Source]
		case known.workingTree[key] == nil, known.bindingAsStored.IsUnfetched(key), isOfFormerContent(key, known.bindingAsStored, verified):
			return false
		}
		// A failed entry that was never locked may be a misspelled edit of the entry that needs this fact.
		mayBeMeant := !isAllLocked && (failed[about.Source] || !answered[about.Source])
		return job.IsPartial || mayBeMeant
	}
	for key, raw := range known.bindingAsStored {
		if wanted[key] == nil && stays(key) {
			wanted[key] = raw
		}
	}
	for key, raw := range verified {
		if recorded := known.workingTree[key]; sameEphemeral(recorded, raw) || fact.SameContent(key, recorded, raw) {
			raw = recorded // nothing that matters has changed, so the file gets no diff
		}
		wanted[key] = raw
	}
	return withoutPrivateURLs(job, wanted)
}

// verifiedFacts returns the facts of the versions that have not failed. It omits what was found about a version before it failed, such as
// the packages of its other platforms. It also omits a failed provider's signer, unless another version of that provider is verified.
func verifiedFacts(found findings) fact.Facts {
	facts := maps.Clone(found.Facts)
	for _, f := range found.failures() {
		if f.Kind == pin.Module { // a failed call adds no fact
			continue
		}
		hasOther := slices.ContainsFunc(found.Releases, func(r *resolve.Release) bool {
			return r.Source.String() == f.Source && found.isVerified(r)
		})
		maps.DeleteFunc(facts, func(key string, _ json.RawMessage) bool {
			isSigner := fact.ParseKey(key).Topic == fact.SignerTopic && sourceOf(key) == f.Source
			return key == f.Key() || isAbout(key, f) || isSigner && !hasOther
		})
	}
	return facts
}

// factsOfFailures returns the stored facts of the entries that have failed, and whether each of those entries has any. With these facts, a
// directory can use a locked version while its registry is down, even under a new constraint.
func factsOfFailures(job Job, known factSets, found findings) (facts fact.Facts, isAllLocked bool) {
	available := maps.Clone(known.bindingAsStored)
	for key, version := range job.Selections {
		available.Set(key, fact.Selection{Version: version})
	}
	for key, raw := range job.FetchedModules { // choosing may have read the calls of another subdirectory of a recorded package
		if name, _, isCalls := fact.CutModuleCallsKey(key); isCalls && job.FetchedModules[fact.ModulePackageKey(name)] == nil {
			available[key] = raw
		}
	}
	facts, isAllLocked = fact.Facts{}, true
	keep := func(keys []string) {
		isAllLocked = isAllLocked && len(keys) > 0
		for _, key := range keys {
			if available[key] != nil && !available.IsUnfetched(key) {
				facts[key] = available[key]
			}
		}
	}
	for _, f := range slices.DeleteFunc(found.failures(), func(f pin.Failure) bool { return f.Kind == pin.Module }) {
		keys := slices.DeleteFunc(slices.Collect(maps.Keys(known.bindingAsStored)), func(key string) bool { return !isAbout(key, f) })
		if len(keys) > 0 {
			keys = append(keys, f.Key())
		}
		keep(keys)
	}
	for _, a := range found.modules {
		// A refused module keeps the working tree's facts. A difference would advise a plain run, whereas the error has the right remedy.
		if a.Err != nil && job.Base != "" && fact.KindOf(a.Err).Refused() {
			for _, key := range module.RecordedKeys(known.workingTree, job.Request.Tool, a.Module) {
				available[key] = known.workingTree[key]
			}
		}
		if a.Err != nil {
			keep(module.RecordedKeys(available, job.Request.Tool, a.Module))
		}
	}
	return facts, isAllLocked
}

// isAbout reports whether a key is about the version that has failed.
func isAbout(key string, f pin.Failure) bool {
	about := fact.ParseKey(key)
	return about.Source == f.Source && about.Version == f.Version && f.Version != ""
}

// isOfFormerContent reports whether a key names the calls of a module whose package has got other files.
func isOfFormerContent(key string, before, verified fact.Facts) bool {
	name, _, isCalls := fact.CutModuleCallsKey(key)
	if !isCalls {
		return false
	}
	old, _, _ := before.ModulePackage(name)
	now, isVerified, _ := verified.ModulePackage(name)
	return isVerified && (now.Content != old.Content || now.Subdir != old.Subdir)
}

// sameEphemeral reports whether two package facts are equal apart from a URL that changes with each answer. No download uses such a URL.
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

// sourceOf returns the source of the provider or module that a key is about, or the name of its tool. It returns "" for any other key.
func sourceOf(key string) string { return fact.ParseKey(key).Source }
