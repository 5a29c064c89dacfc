package trust

import (
	"fmt"
	"strings"

	"rules_tf_mirror/tools/internal/fact"
)

// alarm is one thing that this package says about a version: a refusal, or a warning with which the version is
// accepted. This file has all of them.
type alarm struct {
	Reason Reason
	Kind   fact.Kind // of the refusal; empty for a warning
	Says   string    // what is wrong
	Found  string    // what was found, and what was wanted; a format
	Do     string    // what to do
	Lifted string    // reason of the exception with which the version is accepted all the same
}

// alarms are all of them.
var alarms []*alarm

func define(a alarm) *alarm {
	alarms = append(alarms, &a)
	return &a
}

// Refusals because of the signature.
var (
	revoked = define(alarm{
		Reason: "revoked", Kind: fact.Revoked,
		Says:  "it is signed by a revoked key.",
		Found: "The key is %s, revoked in %s%s.",
		Do:    "Wait for a release that is signed by the publisher's new key. No setting allows a revoked one.",
	})
	tampered = define(alarm{
		Reason: "tampered", Kind: fact.BadSignature,
		Says:  "the signature does not fit SHA256SUMS.",
		Found: "The signature names the key %s.",
		Do:    "Tell the publisher, and take another version until it is repaired.",
	})
	expiredSignature = define(alarm{
		Reason: "expired_signature", Kind: fact.Expired,
		Says:  "the signature has expired.",
		Found: "It was made on %s by the key %s.",
		Do:    "Ask the publisher to sign the release again.",
	})
	expiredKeyRefused = define(alarm{
		Reason: "expired_key_refused", Kind: fact.Expired,
		Says:  "the signing key has expired.",
		Found: "Key %s expired on %s, the signature is dated %s, and expired_keys is %q.",
		Do:    "Ask the publisher to extend the key, or remove expired_keys.",
	})
	impossibleDate = define(alarm{
		Reason: "impossible_date", Kind: fact.BadSignature,
		Says:  "the signature cannot be of the date that it has.",
		Found: "The signature is of %s and the key %s of %s; it is %s now.",
		Do:    "Look whether this machine's clock is right. If it is, tell the publisher.",
	})
	sha1Digest = define(alarm{
		Reason: "sha1", Kind: fact.BadSignature,
		Says:  "the signature is over a SHA-1 digest.",
		Found: "It was made by the key %s.",
		Do:    "Ask the publisher to sign with SHA-256.", Lifted: reasonSHA1,
	})
	weakKey = define(alarm{
		Reason: "weak_key", Kind: fact.BadSignature,
		Says:  "the signing key can be broken.",
		Found: "A part of the key %s has %d bits; fewer than %d are refused.",
		Do:    "Ask the publisher to sign with a new key.",
	})
	secretKey = define(alarm{
		Reason: "secret_key", Kind: fact.BadSignature,
		Says:  "the registry publishes the PRIVATE key of the signer.",
		Found: "It is the key %s.",
		Do:    "Tell the publisher to revoke the key and to sign with a new one.",
	})
	badKey = define(alarm{
		Reason: "bad_key", Kind: fact.BadSignature,
		Says:  "the signing key cannot be used.",
		Found: "%s.",
		Do:    "Ask the publisher to give the registry the public key as gpg --armor --export writes it.",
	})
	badSignature = define(alarm{
		Reason: "bad_signature", Kind: fact.BadSignature,
		Says:  "the signature file cannot be used.",
		Found: "%s.",
		Do:    "Ask the publisher to upload what gpg --detach-sign writes, without --armor.",
	})
	unknownIssuer = define(alarm{
		Reason: "unknown_issuer", Kind: fact.BadSignature,
		Says:  "it is signed by a key that the registry does not offer.",
		Found: "Signed by %s. Offered: %s.",
		Do:    "Ask the publisher which key is right.",
	})
	tooCostly = define(alarm{
		Reason: "too_costly", Kind: fact.BadSignature,
		Says:  "checking the signature takes too long.",
		Found: "It was given up after %s.",
		Do:    "Try again. If it stays so, tell the publisher.",
	})
)

// Refusals because of who signed.
var (
	newOfficialKey = define(alarm{
		Reason: "new_official_key", Kind: fact.WrongSigner,
		Says:  "ALARM: an official provider is signed by an unknown key.",
		Found: "Signed by %s. Known: %s.",
		Do:    "Look whether the publisher announces the new key. Only then allow it in the root module:",
	})
	signerChanged = define(alarm{
		Reason: "signer_changed", Kind: fact.WrongSigner,
		Says:  "ALARM: the signer changed.",
		Found: "Signed by %s. Recorded in MODULE.bazel.lock: %s.",
		Do:    "Ask the publisher, not the registry. If the new key is genuine, allow it in the root module:",
	})
	signerNotAllowed = define(alarm{
		Reason: "signer_not_allowed", Kind: fact.WrongSigner,
		Says:  "it is signed by a key that signers does not name.",
		Found: "Signed by %s. Named: %s.",
		Do:    "Ask the publisher. If the key is genuine, add it in the root module:",
	})
	trustSignature = define(alarm{
		Reason: "trust_signature", Kind: fact.BadSignature,
		Says:  "HashiCorp does not vouch for the signing key, though the registry says so.",
		Found: "The trust signature of the key %s is not a good one by HashiCorp's partner key.",
		Do:    "Tell the publisher.",
	})
)

// Refusals because nobody signed.
var (
	neverUnsigned = define(alarm{
		Reason: "never_unsigned", Kind: fact.Unsigned,
		Says:  "ALARM: an official provider comes without a signature.",
		Found: "%s. %s signs all providers of %s.",
		Do:    "Try again later and from another network. No setting allows it.",
	})
	becameUnsigned = define(alarm{
		Reason: "became_unsigned", Kind: fact.Unsigned,
		Says:  "ALARM: it was signed before and is unsigned now.",
		Found: "%s. Versions of the source are signed by %s.",
		Do:    "Ask the publisher.", Lifted: reasonUnsigned,
	})
	signerUnknown = define(alarm{
		Reason: "signer_unknown", Kind: fact.Unsigned,
		Says:   "nobody can tell whether a key that signers names has signed it.",
		Found:  "It comes from %s, which has no signatures. Named: %s.",
		Do:     "Resolve it once with the provider's own registry. Its signed hashes then bind the mirror.",
		Lifted: reasonChecksum,
	})
	strictChecksum = define(alarm{
		Reason: "strict_checksum", Kind: fact.Unsigned,
		Says:   "strict verification requires a signature.",
		Found:  "It comes from %s, which has no signatures.",
		Do:     "Resolve it once from the origin registry, or list a dependency lock file in provider_locks.",
		Lifted: reasonChecksum,
	})
	strictUnsigned = define(alarm{
		Reason: "strict_unsigned", Kind: fact.Unsigned,
		Says:   "strict verification requires a signature.",
		Found:  "%s.",
		Do:     "Ask the publisher to sign the release.",
		Lifted: reasonUnsigned,
	})
	unsigned = define(alarm{
		Reason: "unsigned", Kind: fact.Unsigned,
		Says:  "nobody signed it.",
		Found: "%s. %s refuses it too.",
		Do:    "Ask the publisher to sign.", Lifted: reasonUnsigned,
	})
)

// Refusals because of the list of checksums.
var (
	otherRelease = define(alarm{
		Reason: "other_release", Kind: fact.WrongChecksum,
		Says:  "ALARM: SHA256SUMS has no package of this version.",
		Found: "It has no line for %s. It lists %s.",
		Do:    "Tell the publisher. No setting allows it.",
	})
	otherName = define(alarm{
		Reason: "other_name", Kind: fact.WrongChecksum,
		Says:   "verification failed: the packages are not named after this provider.",
		Found:  "Expected %s_* in SHA256SUMS, found %s_*.",
		Do:     "Confirm on the publisher's release page that these files are this provider and not another one.",
		Lifted: reasonFilename,
	})
	longList = define(alarm{
		Reason: "long_list", Kind: fact.WrongChecksum,
		Says:  "SHA256SUMS is too long.",
		Found: "It has %d bytes; more than %d are not looked at.",
		Do:    "Tell the publisher.",
	})
	contentChanged = define(alarm{
		Reason: "content_changed", Kind: fact.ContentChanged,
		Says:  "ALARM: the version has other content than recorded.",
		Found: "%s.",
		Do: "If MODULE.bazel.lock was edited, restore it from version control. Else ask the publisher, and prefer the " +
			"next version.", Lifted: reasonChanged,
	})
	lockFileDiffers = define(alarm{
		Reason: "lock_file", Kind: fact.WrongChecksum,
		Says:  "a dependency lock has a hash that the publisher's list does not have.",
		Found: "%s has %s.",
		Do:    "Look who changed that line. If nobody knows why it is there, remove it.",
	})
	wrongPackage = define(alarm{
		Reason: "wrong_package", Kind: fact.WrongChecksum,
		Says:  "the answered package is not the one of this version and platform.",
		Found: "The answer has %s. Wanted: %s.",
		Do:    "Tell the publisher, or whoever runs the mirror.",
	})
	notListed = define(alarm{
		Reason: "not_listed", Kind: fact.WrongChecksum,
		Says:  "the publisher's list has no hash of this platform's package.",
		Found: "The answer has %s. There is no hash for %s.",
		Do:    "Tell the publisher, or remove the platform from platforms.",
	})
	stopped = define(alarm{
		Reason: "canceled", Kind: fact.Canceled,
		Says:  "it was not verified.",
		Found: "The run was stopped: %v.",
		Do:    "Run it again.",
	})
)

// Refusals of terraform and tofu themselves.
var (
	toolSigner = define(alarm{
		Reason: "tool_signer", Kind: fact.WrongSigner,
		Says:  "ALARM: the tool is signed by an unknown key.",
		Found: "Signed by %s. Known: %s.",
		Do:    "If the publisher announces a new key, take a newer rules_tf_mirror. For builds of your own, set tool_key.",
	})
	toolUnsigned = define(alarm{
		Reason: "tool_unsigned", Kind: fact.Unsigned,
		Says:  "the tool cannot be verified.",
		Found: "There is no signature at %s, or it could not be fetched.",
		Do:    "Choose another version, or try again later. No setting allows a tool without a signature.",
	})
	signedAfterEnd = define(alarm{
		Reason: "signed_after_end", Kind: fact.Expired,
		Says:  "the tool was signed after the end of the signing key.",
		Found: "The key %s ended on %s. The signature is of %s.",
		Do:    "If the publisher has prolonged the key, take a newer rules_tf_mirror.",
	})
	toolChanged = define(alarm{
		Reason: "tool_changed", Kind: fact.ContentChanged,
		Says:  "ALARM: the tool has other content than recorded.",
		Found: "%s.",
		Do: "HashiCorp signed the macOS packages of terraform up to 1.4 anew in 2023. Any other change is suspicious. " +
			"To record what is signed now, run the lock target with --upgrade and the name of the tool.",
	})
	listedTwice = define(alarm{
		Reason: "listed_twice", Kind: fact.WrongChecksum,
		Says:  "the list of checksums has a file twice.",
		Found: "%s has %s and %s.",
		Do:    "Tell the publisher, and choose another version.",
	})
)

// Warnings. The version is accepted.
var (
	outdatedKey = define(alarm{
		Reason: "outdated_key",
		Says:   "rules_tf_mirror has an old copy of the signing key.",
		Found:  "The copy of %s ended on %s. The signature is of %s.",
		Do:     "Take a newer rules_tf_mirror. If tool_key names the key, take a newer copy of it.",
	})
	expiredKey = define(alarm{
		Reason: "expired_key",
		Says:   "the signing key has expired.",
		Found:  "The key %s expired on %s. The signature is of %s.",
		Do:     "If the signature is younger than the end of the key, ask the publisher about it.",
	})
	shortKey = define(alarm{
		Reason: "short_key",
		Says:   "the signing key is short.",
		Found:  "A part of the key %s has %d bits; %d are usual.",
		Do:     "Ask the publisher to sign with a new key.",
	})
	unsignedWarning = define(alarm{
		Reason: "unsigned_accepted",
		Says:   "nobody signed it.",
		Found:  "%s. tofu installs it all the same.",
		Do:     "Ask the publisher to submit a key.", Lifted: reasonUnsigned,
	})
	mirrorsWord = define(alarm{
		Reason: "checksum",
		Says:   "only a mirror's word stands behind it.",
		Found:  "It comes from %s, which has no signatures.",
		Do:     "Resolve it once with the provider's own registry. Its signed hashes then bind the mirror.",
		Lifted: reasonChecksum,
	})
	mirrorCompared = define(alarm{
		Reason: "signature_not_checked",
		Says:   "its signature was not checked again.",
		Found:  "It comes from %s, which has no signatures. Its packages have the hashes that were recorded.",
		Do:     "Check changes by others where the provider's own registry can be reached.",
	})
	changeAccepted = define(alarm{
		Reason: "change_accepted",
		Says:   "it has other content than recorded, and an exception accepts that.",
		Found:  "%s.",
		Do:     "Remove the exception once the new content is recorded.",
	})
	unusedException = define(alarm{
		Reason: "unused_exception",
		Says:   "this exception is not needed.",
		Found:  "No version that was verified now needs %q.",
		Do:     "Remove it, so that it accepts nothing in the future.",
	})
)

// text writes an alarm about a subject, such as a source with its version. last follows what to do.
func (a *alarm) text(separator, subject, last string, args ...any) string {
	found := strings.TrimSpace(fmt.Sprintf(a.Found, args...))
	return strings.Join([]string{subject + ": " + a.Says, found, a.Do + last}, separator)
}

func (a *alarm) refusal(subject, last string, args ...any) *Refusal {
	return &Refusal{Reason: a.Reason, Problem: &fact.Error{Kind: a.Kind, Message: a.text("\n", subject, last, args...)}}
}

// agreement begins the sentence that ends with the line of an exception.
func (a *alarm) agreement() string {
	if a.Kind == "" {
		return " If you agree with that: "
	}
	return " To accept it all the same: "
}

func exceptionLine(key, reason string) string {
	return fmt.Sprintf("exceptions = {%q: [%q]}", key, reason)
}
