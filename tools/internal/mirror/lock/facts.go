package lock

import (
	"encoding/json"

	"rules_tf_mirror/tools/internal/format/fact"
)

// sourceOf returns the source of a provider or module that a key is about, or the name of a tool. It is "" for other
// facts.
func sourceOf(key string) string { return fact.ParseKey(key).Source }

// wantedFacts returns the facts that the lockfile is to have: those that answer the manifest, and what outlives versions.
// The facts of a source with a failure stay as they are, and so do those of a source that it may have been meant to name.
func wantedFacts(o Options, known memory, found answers) fact.Facts {
	failed := found.failures()
	answered := map[string]bool{}
	for key := range found.Facts {
		answered[sourceOf(key)] = true
	}
	stays := func(key string) bool {
		about := fact.ParseKey(key)
		isFormerSigner := about.Topic == fact.SignerTopic && !found.requires(about.Source)
		switch {
		case about == fact.Key{}, failed[about.Source], isFormerSigner:
			return true
		case known.recorded[key] == nil, about.Topic == fact.RetryTopic:
			return false
		}
		mayBeMisspelled := len(failed) > 0 && !answered[about.Source]
		return o.KeepAll || mayBeMisspelled
	}
	wanted := fact.Facts{}
	for key, raw := range known.own {
		if stays(key) {
			wanted[key] = raw
		}
	}
	for key, raw := range found.Facts {
		switch recorded := known.recorded[key]; {
		case failed[sourceOf(key)]:
		case sameEphemeral(recorded, raw), fact.SameContent(key, recorded, raw):
			wanted[key] = recorded
		default:
			wanted[key] = raw
		}
	}
	return withoutPrivateURLs(o, wanted)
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
