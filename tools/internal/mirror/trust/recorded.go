package trust

import "rules_tf_mirror/tools/internal/format/fact"

// CheckRecorded applies the policy and the built-in signers to in.Recorded, without keys or documents. It verifies no
// signature: whoever can edit the facts can make them pass.
func CheckRecorded(in Input) error {
	d := &decision{Input: in, anchors: builtIn()}
	signer, tier := in.Recorded.Signer, in.Recorded.Tier
	if tier == fact.Checksum || tier == fact.LockFile && d.isLocked() {
		d.Mirror = "a mirror"
	}
	var refusal *Refusal
	if tier.Signed() {
		refusal = d.checkSigner(signer, signer)
	} else {
		refusal = d.judgeUnsigned("It is recorded without a signature", &fact.Verified{})
	}
	if refusal != nil {
		return refusal
	}
	if p := d.publisherOf(in.Source); (p != nil && p.fingerprint == signer) != (tier == fact.Official) {
		return fact.Errorf(fact.WrongSigner, "%s: the recorded tier %s contradicts the signer. Restore MODULE.bazel.lock from version control",
			d.subject(), tier)
	}
	return nil
}
