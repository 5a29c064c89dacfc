// Package trust decides whether a provider version may be believed. It is the one door for that decision:
// nothing else in the module accepts a signature, a signer or a hash.
//
// # The chain
//
// source → allowed signer → signature over SHA256SUMS → the line of this package's own file name → sha256. The
// bytes behind the sha256 are checked by whoever downloads them. Each package is judged by the list that its own download
// response names, and all lists of a version have one signer.
//
// # Who may sign
//
// For registry.terraform.io/hashicorp HashiCorp's key, for registry.opentofu.org/hashicorp and /opentofu
// OpenTofu's provider key, and those that the policy adds; thirdparty.go has the exceptions.
// For other sources the signers that the policy names,
// and only these. Else the signers that are recorded for the provider, unless they lack the version's own recorded signer, which is then
// the only one allowed. Else, at first use, whoever signed. A signer is named by the fingerprint of its primary key; what else a registry
// says about a key plays no part.
//
// # Without a signature
//
// A version that nobody signs has one of these tiers, the first that fits:
//
//   - lock_file: a dependency lock has the hash of every package. That is enough for a mirror's packages also where the
//     policy names signers: whoever reviews that file vouches for these bytes.
//   - checksum: a mirror answered. Its word is enough, as it is for terraform, and a warning says so.
//   - unsigned: an exception allows it, or tofu installs it from its own registry, with a warning.
//
// An official provider is never unsigned from a registry. If a source was signed before, a registry that serves
// it unsigned is an alarm. Hashes that were recorded with a signature bind mirrors. A mirror cannot prove that signature, so such a
// record stays as it is (acceptRecorded).
//
// # Limits
//
// First use believes the registry. The date of a signature is the signer's claim. A release by a thief of the
// publisher's key looks genuine until the key is revoked. A signature does not say that the code is good.
//
// Keys, signatures and lists are hostile input, so there are bounds on their size and number, and on the time
// of a decision.
//
// # Where to read
//
// In this file, decision.run chooses the path. A signed version passes through the first two of these files:
//
//   - signer.go decides who may sign (allowed). It has signature.go and keys.go check the signature itself.
//   - content.go makes the zh checksums of the list (acceptList), and compares them with the recorded ones. lists.go and sums.go read it.
//   - unsigned.go decides about a version without a signature, which includes each answer of a mirror.
//   - recorded.go and reuse.go judge a recorded fact without a request.
//   - policy.go reads the settings of tf.download, and alarms.go has the messages.
//   - tool.go and modules.go concern what is not a provider.
//
// This package stores nothing: resolve/record.go makes facts of the verdict. A build does not call it for a recorded version, and checks
// less: tf/private/extension/trust.bzl compares a package's checksum with zh, and the recorded signer and tier with the policy. It never
// reads the signer/ fact, and lets the recorded tier "official" pass whatever signers the policy names.
package trust

import (
	"context"
	"time"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/debuglog"
)

// SigningKey is one element of signing_keys.gpg_public_keys in a download answer.
type SigningKey struct {
	ASCIIArmor     string `json:"ascii_armor"`
	TrustSignature string `json:"trust_signature"`
}

// Document is SHA256SUMS or its signature as the registry answered it.
type Document struct {
	Bytes   []byte
	Missing bool   // answered 404, or not named; a failed request is no input for a decision
	Shown   string // its address, for messages
}

// Input is everything that a decision depends on.
type Input struct {
	Source   provider.Address
	Tool     provider.Tool
	Version  provider.Version
	Packages map[provider.Platform]string // sha256 that was answered or recorded, lower-case hex

	Keys      []SigningKey
	Sums      Document
	Signature Document
	Mirror    string // names the mirror that answered; then there are no keys and documents
	// OtherLists are what the responses of some platforms name in place of Keys, Sums and Signature.
	OtherLists []List

	Locks    []lockfile.Locked // entries of provider_locks for this version
	Signers  *fact.Signer      // who signed the source so far; nil at first use
	Recorded *fact.Verified    // what was verified about this version before, or nil
	Policy   Policy
	Now      time.Time
}

// Verdict is a decision with everything that follows from it.
type Verdict struct {
	// Verified is what to record for the version, nil if it is refused.
	Verified *fact.Verified
	// Packages are platforms whose package contradicts the list. They are refused alone.
	Packages map[provider.Platform]*fact.Error
	Warnings []string
	Err      *Refusal // nil unless the version is refused
}

// Refusal says why a version is refused. It is an error, and fact.KindOf finds its kind.
type Refusal struct {
	Problem *fact.Error
	Reason  Reason
}

// Error returns the message.
func (r *Refusal) Error() string { return r.Problem.Message }

// Unwrap returns the problem.
func (r *Refusal) Unwrap() error { return r.Problem }

// Reason is the finer cause of a refusal, for tests and testdata/defects.md. alarms.go has them all.
type Reason string

// Decide judges a version by what its registry or mirror answered. ctx ends it at once.
func Decide(ctx context.Context, in Input) Verdict {
	v := builtIn().decide(ctx, in)
	if v.Err != nil {
		logRefusal(in.Source.String(), in.Version, v.Err)
		return v
	}
	debuglog.Print("trusted", "source", in.Source, "version", in.Version, "tier", v.Verified.Tier, "signer", v.Verified.Signer,
		"first_use", in.Signers == nil && in.Recorded == nil, "mirror", in.Mirror, "refused_platforms", len(v.Packages))
	return v
}

func logRefusal(source string, version provider.Version, r *Refusal) {
	debuglog.Print("not trusted", "source", source, "version", version, "because", r.Reason)
}

// decision is the state of one run of Decide.
type decision struct {
	Input
	anchors
	verdict Verdict
}

// decide is Decide with other anchors, for tests that sign as an official publisher.
func (a anchors) decide(ctx context.Context, in Input) Verdict {
	d := &decision{Input: in, anchors: a}
	if refusal := d.run(ctx); refusal != nil {
		return Verdict{Err: refusal, Warnings: d.verdict.Warnings}
	}
	return d.verdict
}

func (d *decision) run(ctx context.Context) *Refusal {
	if ctx.Err() != nil {
		return d.refuse(stopped, context.Cause(ctx))
	}
	if size := len(d.Sums.Bytes); size > maxSums {
		return d.refuse(longList, size, maxSums)
	}
	verified := &fact.Verified{}
	why := d.whyUnsigned()
	if why == "" {
		if refusal := d.verifySignature(ctx, verified); refusal != nil {
			return refusal
		}
		return d.acceptList(ctx, verified)
	}
	if refusal := d.judgeUnsigned(why, verified); refusal != nil {
		return refusal
	}
	switch {
	case d.usesRecordedHashes():
		return d.acceptRecorded()
	case len(d.Sums.Bytes) > 0 && verified.Tier != fact.LockFile: // a lock vouches for its own hashes only
		return d.acceptList(ctx, verified)
	}
	return d.acceptAnswers(verified)
}

// whyUnsigned says why there is no signature to check, or is empty. A damaged signature is not a missing one.
func (d *decision) whyUnsigned() string {
	at := func(document Document) string {
		if document.Shown == "" {
			return ""
		}
		return " (" + document.Shown + ")"
	}
	switch {
	case d.Mirror != "":
		return "It comes from " + d.Mirror
	case d.Sums.Missing:
		return "The registry has no SHA256SUMS" + at(d.Sums)
	case d.Signature.Missing:
		return "The registry has no signature of SHA256SUMS" + at(d.Signature)
	case len(d.Keys) == 0:
		return "The registry offers no signing key"
	}
	return ""
}

// wasSigned reports whether hashes of the version were recorded with a signature.
func (d *decision) wasSigned() bool { return d.Recorded != nil && d.Recorded.Tier.Signed() }

// usesRecordedHashes reports whether packages are compared with the record. A mirror has no signatures, so the hashes
// that were recorded with one decide. A registry must show its signature again, because the record may have been
// edited.
func (d *decision) usesRecordedHashes() bool { return d.Mirror != "" && d.wasSigned() }

// allows reports whether an exception accepts the version for a reason.
func (d *decision) allows(reason string) bool { return d.Policy.allows(reason, d.Source, d.Version) }

func (d *decision) refuse(a *alarm, args ...any) *Refusal {
	return a.refusal(d.subject(), d.exceptionFor(a), args...)
}

func (d *decision) warn(a *alarm, args ...any) {
	d.verdict.Warnings = append(d.verdict.Warnings, a.text(" ", d.subject(), d.exceptionFor(a), args...))
}

func (d *decision) subject() string { return d.Source.String() + " " + d.Version.String() }

// exceptionFor returns the line that lifts an alarm, with the shortest key that fits. It is empty if no
// exception does.
func (d *decision) exceptionFor(a *alarm) string {
	key := d.Source.Short(d.Tool)
	switch a.Lifted {
	case "":
		return ""
	case reasonChanged:
		key += ":" + d.Version.String()
	}
	return a.agreement() + exceptionLine(key, a.Lifted)
}
