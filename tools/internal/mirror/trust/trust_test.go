package trust

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"rules_tf_mirror/tests/fakes/trustfixtures"
	"rules_tf_mirror/tests/fakes/trustfixtures/testkeys"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
)

// The story of most tests: keys are made in 2021, releases signed in 2024, and it is November 2026.
var (
	made   = time.Date(2021, 1, 1, 0, 0, 0, 0, time.UTC)
	signed = time.Date(2024, 1, 1, 0, 0, 0, 0, time.UTC)
	now    = time.Date(2026, 11, 30, 0, 0, 0, 0, time.UTC)
	never  time.Time
)

var (
	acme     = provider.Address{Host: "registry.acme.dev", Namespace: "acme", Type: "widget"}
	official = provider.Address{Host: "registry.terraform.io", Namespace: "hashicorp", Type: "widget"}

	linux  = provider.Platform{OS: "linux", Arch: "amd64"}
	arm    = provider.Platform{OS: "linux", Arch: "arm64"}
	darwin = provider.Platform{OS: "darwin", Arch: "arm64"}
	plan9  = provider.Platform{OS: "plan9", Arch: "amd64"}
)

func version(text string) provider.Version {
	v, err := provider.ParseVersion(text)
	if err != nil {
		panic(err)
	}
	return v
}

// hash is a made-up SHA-256 of one repeated digit.
func hash(digit string) string { return strings.Repeat(digit, 64) }

// release is a registry's answer for a version of widget, whose list the key signed in 2024.
func release(source provider.Address, number string, key testkeys.Key) Input {
	in := Input{Source: source, Tool: provider.Terraform, Version: version(number), Now: now,
		Packages: map[provider.Platform]string{}}
	var list string
	for _, platform := range []provider.Platform{darwin, linux, arm} {
		in.Packages[platform] = trustfixtures.Hash([]byte(number + platform.String()))
		list += in.Packages[platform] + "  " + fileName("widget", in.Version, platform.String()) + "\n"
	}
	in.Keys = []SigningKey{{ASCIIArmor: key.Block()}}
	in.Sums.Bytes, in.Signature.Bytes = []byte(list), key.Sign(list, signed)
	return in
}

// with returns a changed copy of the input.
func with(in Input, changes ...func(*Input)) Input {
	in.Packages = maps.Clone(in.Packages)
	in.Keys = slices.Clone(in.Keys)
	for _, change := range changes {
		change(&in)
	}
	return in
}

func policy(t *testing.T, p fact.Policy) Policy {
	t.Helper()
	parsed, err := ParsePolicy(p, provider.Terraform)
	if err != nil {
		t.Fatal(err)
	}
	return parsed
}

// except is a policy with one exception.
func except(t *testing.T, key string, reasons ...string) Policy {
	t.Helper()
	return policy(t, fact.Policy{Exceptions: map[string][]string{key: reasons}})
}

func signers(fingerprints ...string) *fact.Signer {
	return &fact.Signer{Fingerprints: fingerprints, Tier: fact.Community}
}

// locked is an entry of a dependency lock with zh: hashes.
func locked(place string, hashes ...string) lockfile.Locked {
	entry := lockfile.Locked{Position: place}
	for _, hash := range hashes {
		entry.Hashes = append(entry.Hashes, provider.ZipHash(hash))
	}
	return entry
}

// accepted fails the test unless the version is accepted with nothing left open.
func accepted(t *testing.T, v Verdict) Verdict {
	t.Helper()
	if v.Err != nil {
		t.Fatalf("refused: %v", v.Err)
	}
	if v.Verified == nil || len(v.Verified.ZH) == 0 || v.Verified.Other == nil ||
		v.Verified.Tier.Signed() != (v.Verified.Signer != "") {
		t.Fatalf("the fact is malformed: %+v", v.Verified)
	}
	return v
}

// refused checks kind, reason and parts of the text, and that nothing is to be recorded.
func refused(t *testing.T, v Verdict, a *alarm, texts ...string) {
	t.Helper()
	if v.Err == nil {
		t.Fatalf("accepted, want %s", a.Reason)
	}
	if kind := fact.KindOf(v.Err); kind != a.Kind || v.Err.Reason != a.Reason {
		t.Errorf("%s (%s), want %s (%s): %v", v.Err.Reason, kind, a.Reason, a.Kind, v.Err)
	}
	if v.Verified != nil || v.Packages != nil {
		t.Errorf("something is to be recorded: %+v", v)
	}
	for _, text := range texts {
		if !strings.Contains(v.Err.Error(), text) {
			t.Errorf("%q lacks %q", v.Err, text)
		}
	}
}

// warned checks that there is exactly one warning, of the given kind; nil: none.
func warned(t *testing.T, v Verdict, a *alarm, texts ...string) {
	t.Helper()
	all := strings.Join(v.Warnings, "\n")
	if a == nil && all != "" || a != nil && (len(v.Warnings) != 1 || !strings.Contains(all, a.Says)) {
		t.Errorf("warnings %q", v.Warnings)
	}
	for _, text := range texts {
		if !strings.Contains(all, text) {
			t.Errorf("%q lacks %q", all, text)
		}
	}
}
