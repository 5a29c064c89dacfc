package trust

import (
	"context"
	"maps"
	"os"
	"strings"
	"testing"
	"time"

	"rules_tf_mirror/tests/fakes/trustfixtures"
	"rules_tf_mirror/tests/fakes/trustfixtures/testkeys"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
)

// terraformRelease is a release with packages for linux and darwin, whose list the key signed in 2024.
func terraformRelease(key testkeys.Key) ToolRelease {
	r := ToolRelease{
		Tool: "terraform", Version: version("1.9.5"), Prefix: "terraform_1.9.5_",
		From: "https://a.dev/SHA256SUMS.sig", Now: now,
		Names: map[provider.Platform]string{},
	}
	for _, platform := range []provider.Platform{linux, arm, darwin} {
		r.Names[platform] = r.Prefix + platform.String() + ".zip"
	}
	return r.signedBy(key,
		hash("a")+"  terraform_1.9.5_linux_amd64.zip\n"+hash("b")+"  terraform_1.9.5_darwin_arm64.zip\n")
}

func (r ToolRelease) signedBy(key testkeys.Key, list string) ToolRelease {
	r.Sums, r.Signature = []byte(list), key.Sign(list, signed)
	return r
}

func acceptedRelease(t *testing.T, v ToolVerdict, tier fact.Tier, signer string) {
	t.Helper()
	want := map[provider.Platform]string{linux: hash("a"), darwin: hash("b")}
	if v.Err != nil || v.Tier != tier || v.Signer != signer || !maps.Equal(v.SHA256, want) {
		t.Errorf("%+v, want tier %s and signer %q", v, tier, signer)
	}
}

func refusedRelease(t *testing.T, v ToolVerdict, a *alarm, texts ...string) {
	t.Helper()
	if v.Err == nil || v.Err.Reason != a.Reason || v.Err.Problem.Kind != a.Kind || v.SHA256 != nil {
		t.Fatalf("got %+v, want %s", v, a.Reason)
	}
	for _, text := range append(texts, "terraform 1.9.5: ") {
		if !strings.Contains(v.Err.Error(), text) {
			t.Errorf("%s lacks %q", v.Err, text)
		}
	}
}

// Only the built-in key of the tool's own publisher signs it, or the one that the root module names instead.
func TestToolSigner(t *testing.T) {
	t.Parallel()
	key, other := testkeys.New("HashiCorp Security", made, never), testkeys.New("HashiCorp Security", made, never)
	a := anchorsOf(key, other)
	tofu := readRing([]SigningKey{{ASCIIArmor: other.Block()}}).keys
	a.publishers = append(a.publishers, publisher{"OpenTofu", "registry.opentofu.org", "opentofu", other.Fingerprint()})
	a.keys = append(a.keys, tofu...)
	decide := func(r ToolRelease) ToolVerdict { return a.decideTool(t.Context(), r) }

	good, forged := terraformRelease(key), terraformRelease(other)
	acceptedRelease(t, decide(good), fact.Official, key.Fingerprint())
	refusedRelease(t, decide(forged), toolSigner, key.Fingerprint(), other.Fingerprint())
	refusedRelease(t, DecideTool(t.Context(), good), toolSigner, hashicorpFingerprint)

	forged.Tool = "tofu"
	acceptedRelease(t, decide(forged), fact.Official, other.Fingerprint())
	forged.Tool = "terraform"
	forged.Key = other.Block()
	acceptedRelease(t, decide(forged), fact.Community, other.Fingerprint())
	good.Key = other.Block() // replaces the built-in one
	refusedRelease(t, decide(good), toolSigner, key.Fingerprint())
	good.Key = "no key"
	refusedRelease(t, decide(good), badKey, "is not an ASCII-armored block")
}

// The built-in key of HashiCorp accepts a genuine list, also one that a subkey signed which has ended since. The list
// of a provider is refused for what it lists, after its signature was found good.
func TestGenuineToolSignature(t *testing.T) {
	t.Parallel()
	r := terraformRelease(testkeys.New("Acme", made, never))
	for suffix, into := range map[string]*[]byte{"": &r.Sums, ".sig": &r.Signature} {
		content, err := os.ReadFile("testdata/genuine/terraform-provider-null_3.1.0_SHA256SUMS" + suffix)
		if err != nil {
			t.Fatal(err)
		}
		*into = content
	}
	refusedRelease(t, DecideTool(t.Context(), r), otherRelease, "terraform-provider-null_3.1.0")
	r.Tool = "tofu"
	if v := DecideTool(t.Context(), r); v.Err == nil || v.Err.Reason != toolSigner.Reason {
		t.Errorf("HashiCorp signs tofu: %+v", v)
	}
}

// The built-in key of OpenTofu accepts a genuine release, but neither an edited list nor that signature for Terraform.
func TestGenuineOpenTofuRelease(t *testing.T) {
	t.Parallel()
	const (
		checksum = "e2951ba6be8ae9427aabbd5c6f243855e8b526cb2ae6bc33a05dae22d7e82632"
		signer   = "E3E6E43D84CB852EADB0051D0C0AF313E5FD9F80"
	)
	r := ToolRelease{
		Tool: "tofu", Version: version("1.8.5"), Prefix: "tofu_1.8.5_", Now: now,
		Names: map[provider.Platform]string{linux: "tofu_1.8.5_linux_amd64.zip"},
	}
	for suffix, into := range map[string]*[]byte{"": &r.Sums, ".gpgsig": &r.Signature} {
		content, err := os.ReadFile("testdata/genuine/tofu_1.8.5_SHA256SUMS" + suffix)
		if err != nil {
			t.Fatal(err)
		}
		*into = content
	}
	v := DecideTool(t.Context(), r)
	if v.Err != nil || v.Warnings != nil || v.Tier != fact.Official || v.Signer != signer || v.SHA256[linux] != checksum {
		t.Errorf("%+v, want the official checksum %s, signed by %s", v, checksum, signer)
	}

	edited := r
	edited.Sums = []byte(strings.Replace(string(r.Sums), checksum, hash("a"), 1))
	if v := DecideTool(t.Context(), edited); v.Err == nil || v.Err.Reason != tampered.Reason {
		t.Errorf("an edited list: %+v, want %s", v, tampered.Reason)
	}
	r.Tool = "terraform"
	if v := DecideTool(t.Context(), r); v.Err == nil || v.Err.Reason != toolSigner.Reason {
		t.Errorf("OpenTofu signs terraform: %+v", v)
	}
}

// Signed before the key's end is good for ever. Signed after it is refused, unless our copy of the primary key has run
// out: then the publisher may have prolonged it.
func TestToolDates(t *testing.T) {
	t.Parallel()
	early, late := signed.AddDate(1, 0, 0), signed.AddDate(2, 0, 0) // both before now
	for name, test := range map[string]struct {
		primary, subkey, signed time.Time
		refused, warned         *alarm
	}{
		"in force":                   {never, never, signed, nil, nil},
		"subkey ended since":         {never, early, signed, nil, nil},
		"both ended since":           {early, early, signed, nil, nil},
		"after the subkey's end":     {never, early, late, signedAfterEnd, nil},
		"after our copy's end":       {early, never, late, nil, outdatedKey},
		"the subkey ended before it": {early.AddDate(20, 0, 0), early, late, signedAfterEnd, nil},
	} {
		key := testkeys.New("HashiCorp", made, test.primary)
		key.AddSubkey(made, test.subkey)
		r := terraformRelease(key)
		r.Signature = key.SignBySubkey(string(r.Sums), test.signed)
		v := anchorsOf(key, key).decideTool(t.Context(), r)
		if test.refused != nil {
			refusedRelease(t, v, test.refused, key.Fingerprint())
			continue
		}
		acceptedRelease(t, v, fact.Official, key.Fingerprint())
		if test.warned == nil && v.Warnings != nil {
			t.Errorf("%s: warnings %q", name, v.Warnings)
		} else if test.warned != nil {
			warned(t, Verdict{Warnings: v.Warnings}, test.warned, "terraform 1.9.5", "2025-01-01", "2026-01-01")
		}
	}
}

// Every way in which a signature or a list can be wrong.
func TestBadToolRelease(t *testing.T) {
	t.Parallel()
	key := testkeys.New("HashiCorp", made, never)
	good := terraformRelease(key)
	list := string(good.Sums)
	for name, test := range map[string]struct {
		change func(r ToolRelease) ToolRelease
		want   *alarm
		text   string
	}{
		"no signature": {
			func(r ToolRelease) ToolRelease { r.Signature = nil; return r }, toolUnsigned, "https://a.dev/SHA256SUMS.sig",
		},
		"cosign's signature": {func(r ToolRelease) ToolRelease {
			r.Signature = []byte("MEUCIQDYv8yKUZHDkoNGpgKFuJ5bXnLYTCwUOBFVRTKcxzYo0QIgYg==")
			return r
		}, badSignature, "not an OpenPGP signature"},
		"edited list": {func(r ToolRelease) ToolRelease {
			r.Sums = []byte(strings.ReplaceAll(list, "a", "c"))
			return r
		}, tampered, key.Fingerprint()},
		"other version": {func(r ToolRelease) ToolRelease {
			return r.signedBy(key, strings.ReplaceAll(list, "1.9.5", "1.9.4"))
		}, otherRelease, "terraform_1.9.4_linux_amd64.zip"},
		"other tool": {func(r ToolRelease) ToolRelease {
			return r.signedBy(key, strings.ReplaceAll(list, "terraform", "vault"))
		}, otherRelease, "terraform_1.9.5_*"},
		"empty list": {func(r ToolRelease) ToolRelease { return r.signedBy(key, "\n") }, otherRelease, "no file"},
		"two hashes": {func(r ToolRelease) ToolRelease {
			return r.signedBy(key, list+hash("c")+"  terraform_1.9.5_linux_amd64.zip\n")
		}, listedTwice, hash("c")},
		"long list": {func(r ToolRelease) ToolRelease {
			return r.signedBy(key, strings.Repeat("\n", maxSums+1))
		}, longList, ""},
		"SHA-1": {func(r ToolRelease) ToolRelease {
			in := fixtureInput(trustfixtures.Get("sha1"))
			r.Sums, r.Signature, r.Key = in.Sums.Bytes, in.Signature.Bytes, in.Keys[0].ASCIIArmor
			return r
		}, sha1Digest, ""},
		"revoked key": {func(r ToolRelease) ToolRelease {
			in := fixtureInput(trustfixtures.Get("revoked-key"))
			r.Sums, r.Signature, r.Key = in.Sums.Bytes, in.Signature.Bytes, in.Keys[0].ASCIIArmor
			return r
		}, revoked, ""},
	} {
		t.Run(name, func(t *testing.T) {
			refusedRelease(t, anchorsOf(key, key).decideTool(t.Context(), test.change(good)), test.want, test.text)
		})
	}
	stoppedContext, stop := context.WithCancel(t.Context())
	stop()
	if v := anchorsOf(key, key).decideTool(stoppedContext, good); v.Err == nil || v.Err.Reason != stopped.Reason {
		t.Errorf("after the end: %+v", v)
	}
}

// A recorded hash wins over a later list. What is new there is no change.
func TestChangedTool(t *testing.T) {
	t.Parallel()
	key := testkeys.New("HashiCorp", made, never)
	r, a := terraformRelease(key), anchorsOf(key, key)
	r.Recorded = map[provider.Platform]string{linux: hash("a")}
	acceptedRelease(t, a.decideTool(t.Context(), r), fact.Official, key.Fingerprint())
	r.Recorded[darwin] = hash("c")
	refusedRelease(t, a.decideTool(t.Context(), r), toolChanged,
		"darwin_arm64 changed from "+hash("c")+" to "+hash("b"), "2023", "bazel run //:providers_lock -- --upgrade=terraform")
	r.Recorded = map[provider.Platform]string{arm: hash("c")}
	refusedRelease(t, a.decideTool(t.Context(), r), toolChanged, "linux_arm64 changed from "+hash("c")+" to nothing")
}

// Of a tool that nobody signs, the first list counts and must not change. No setting makes terraform such a tool.
func TestUnsignedTool(t *testing.T) {
	t.Parallel()
	r := terraformRelease(testkeys.New("Acme", made, never))
	r.Tool, r.Signature = "tflint", nil
	acceptedRelease(t, DecideTool(t.Context(), r), fact.Checksum, "")
	r.Recorded = map[provider.Platform]string{linux: hash("c")}
	if v := DecideTool(t.Context(), r); v.Err == nil || v.Err.Reason != toolChanged.Reason {
		t.Errorf("other content: %+v", v)
	}
	for _, tool := range []string{"terraform", "tofu"} {
		if ToolTier(tool, false) != fact.Official || ToolTier(tool, true) != fact.Community {
			t.Errorf("%s needs no signature", tool)
		}
	}
}

// The root module's key signs Terragrunt beside Gruntwork's, which signs no other tool.
func TestTerragruntSigner(t *testing.T) {
	t.Parallel()
	gruntwork, own, stranger := testkeys.New("Gruntwork", made, never), testkeys.New("Acme", made, never), testkeys.New("Other", made, never)
	a := builtIn()
	a.gruntwork = SigningKey{ASCIIArmor: gruntwork.Block()}
	release := func(signer testkeys.Key, toolKey string) ToolRelease {
		r := terraformRelease(signer)
		r.Tool, r.Key = fact.Terragrunt, toolKey
		return r
	}
	acceptedRelease(t, a.decideTool(t.Context(), release(gruntwork, "")), fact.Official, gruntwork.Fingerprint())
	acceptedRelease(t, a.decideTool(t.Context(), release(gruntwork, own.Block())), fact.Official, gruntwork.Fingerprint())
	acceptedRelease(t, a.decideTool(t.Context(), release(own, own.Block())), fact.Community, own.Fingerprint())
	for _, r := range []ToolRelease{release(own, ""), release(stranger, own.Block()), terraformRelease(gruntwork)} {
		if v := a.decideTool(t.Context(), r); v.Err == nil || v.Err.Reason != toolSigner.Reason || v.SHA256 != nil {
			t.Errorf("%s: %+v, want an unknown signer", r.Tool, v)
		}
	}
	for _, hasKey := range []bool{false, true} {
		for tier, want := range map[fact.Tier]bool{fact.Official: true, fact.Community: hasKey, fact.Checksum: false} {
			if AcceptsToolTier(fact.Terragrunt, hasKey, tier) != want {
				t.Errorf("with a key: %t, tier %s: want %t", hasKey, tier, want)
			}
		}
	}

	keys := builtIn().toolKeys(ToolRelease{Tool: fact.Terragrunt}).keys
	if len(keys) != 1 || keys[0].fingerprint != "68C80F86DF98E710C0F22E2E577774ACA847CC49" || keys[0].problem != "" {
		t.Fatalf("the built-in keys are %v", keys)
	}
	if _, err := keys[0].entity(); err != nil {
		t.Error(err)
	}
}
