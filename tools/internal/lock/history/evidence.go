package history

import (
	"encoding/json"
	"maps"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

// Evidence returns what one side has recorded about signers and content, and the given facts lack. It answers no question
// and makes nothing acceptable: verification only has to agree with it.
func Evidence(m *pin.Merge, now fact.Facts) fact.Facts {
	evidence := fact.Facts{}
	if m == nil {
		return evidence
	}
	for _, side := range []*pin.State{m.Theirs, m.Ours} {
		for key, value := range side.Facts {
			if !isLost(m, key, side.Facts, now) {
				continue
			}
			if kept := asEvidence(fact.ParseKey(key), value, m.Base.Facts[key] == nil); kept != nil {
				evidence[key] = kept
			}
		}
	}
	return evidence
}

// asEvidence returns what verification must not contradict of a lost fact, or nil. isNew says that the base lacks the fact.
func asEvidence(about fact.Key, value json.RawMessage, isNew bool) json.RawMessage {
	isPackage := about.Subject == fact.OfModule && about.Topic == fact.PackageTopic
	switch {
	case isPackage && !fact.IsRegistryModule(about.Source): // a reference that only one side has followed
		return value
	case !isNew:
		return nil
	case isPackage, about.Topic == fact.SignerTopic:
		return value
	case about.Topic == fact.VerifiedTopic:
		return hashesOf(value)
	}
	return nil
}

// isLost reports whether a side has changed a fact, and taking the other side's lockfile has undone that.
func isLost(m *pin.Merge, key string, side, now fact.Facts) bool {
	isAsInBase := func(facts fact.Facts) bool {
		if facts.IsUnfetched(key) || m.Base.Facts.IsUnfetched(key) {
			return facts.Decision(key) == m.Base.Facts.Decision(key)
		}
		return fact.Same(facts[key], m.Base.Facts[key])
	}
	if m.Committed != nil && !isAsInBase(m.Committed.Facts) {
		return false // the merge commit has it, so it was removed later
	}
	return !isAsInBase(side) && isAsInBase(now)
}

// hashesOf removes the signer and the tier from a verified/ fact. Verification would accept them as recorded.
func hashesOf(value json.RawMessage) json.RawMessage {
	var verified fact.Verified
	if json.Unmarshal(value, &verified) != nil {
		return value // locking reports a malformed fact
	}
	return fact.Encode(fact.Verified{ZH: verified.ZH, Other: verified.Other, Tier: fact.UnsignedTier})
}

// CheckSigners fails if each side has come to trust another key for a provider, unless the policy names its signers.
func CheckSigners(m *pin.Merge, request *fact.Request) error {
	if m == nil {
		return nil
	}
	for _, key := range slices.Sorted(maps.Keys(m.Ours.Facts)) {
		about := fact.ParseKey(key)
		source := about.Source
		isNamed := request.Policy.Signers[source] != nil || request.Policy.Signers[path.Dir(source)] != nil
		if about.Topic != fact.SignerTopic || isNamed {
			continue
		}
		ours, theirs := signers(m.Ours, key), signers(m.Theirs, key)
		if haveDiverged(signers(m.Base, key), ours, theirs) {
			return fact.Errorf(fact.WrongSigner, "%s: the merged branches trust different signers: %s and %s.\n"+
				"Confirm the keys with the publisher, and add the genuine ones to tf.download:\n    signers = {%[1]q: [\"FINGERPRINT\"]},",
				source, strings.Join(ours, ", "), strings.Join(theirs, ", "))
		}
	}
	return nil
}

// haveDiverged reports whether both sides have other signers than the base, and none in common.
func haveDiverged(base, ours, theirs []string) bool {
	for _, side := range [][]string{ours, theirs} {
		if len(side) == 0 || slices.Equal(side, base) {
			return false
		}
	}
	return !slices.ContainsFunc(ours, func(signer string) bool { return slices.Contains(theirs, signer) })
}

func signers(s *pin.State, key string) []string {
	var signer fact.Signer
	_ = json.Unmarshal(s.Facts[key], &signer) // an absent fact has none
	return signer.Fingerprints
}
