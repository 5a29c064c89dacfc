package pin

import (
	"encoding/json"
	"maps"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
)

// Evidence returns what one side has recorded about signers and content, and the given facts lack. It answers no question
// and makes nothing acceptable: verification only has to agree with it.
func (m *Merge) Evidence(now fact.Facts) fact.Facts {
	evidence := fact.Facts{}
	if m == nil {
		return evidence
	}
	for _, side := range []*State{m.Theirs, m.Ours} {
		for key, value := range side.Facts {
			if !m.isLost(key, value, now) {
				continue
			}
			about := fact.ParseKey(key)
			isNew := m.Base.Facts[key] == nil
			isPackage := about.Subject == fact.OfModule && about.Topic == fact.PackageTopic
			isReference := isPackage && !fact.IsRegistryModule(about.Source) // that only this side has followed
			switch {
			case isNew && about.Topic == fact.VerifiedTopic:
				evidence[key] = hashesOf(value)
			case isNew && about.Topic == fact.SignerTopic, isNew && isPackage, isReference:
				evidence[key] = value
			}
		}
	}
	return evidence
}

// isLost reports whether a side has changed a fact, and taking the other side's lockfile has undone that.
func (m *Merge) isLost(key string, value json.RawMessage, now fact.Facts) bool {
	base := m.Base.Facts[key]
	if m.Committed != nil && !fact.Same(m.Committed.Facts[key], base) {
		return false // the merge commit has it, so it was removed later
	}
	return !fact.Same(value, base) && fact.Same(now[key], base)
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
func (m *Merge) CheckSigners(request *fact.Request) error {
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
		ours, theirs := m.Ours.signers(key), m.Theirs.signers(key)
		isNew := func(signers []string) bool { return len(signers) > 0 && !slices.Equal(signers, m.Base.signers(key)) }
		if isNew(ours) && isNew(theirs) && len(common(ours, theirs)) == 0 {
			return fact.Errorf(fact.WrongSigner, "%s: the merged branches trust different signers: %s and %s.\n"+
				"Confirm the keys with the publisher, and add the genuine ones to tf.download:\n    signers = {%[1]q: [\"FINGERPRINT\"]},",
				source, strings.Join(ours, ", "), strings.Join(theirs, ", "))
		}
	}
	return nil
}

func (s *State) signers(key string) []string {
	var signer fact.Signer
	_ = json.Unmarshal(s.Facts[key], &signer) // an absent fact has none
	return signer.Fingerprints
}
