package trust

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"rules_tf_mirror/tests/fakes/trustfixtures/testkeys"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/packet"
)

// A genuine release of HashiCorp is accepted as official without a warning, although the subkey that signed it
// has expired.
func TestGenuineRelease(t *testing.T) {
	t.Parallel()
	read := func(suffix string) Document {
		content, err := os.ReadFile("testdata/genuine/terraform-provider-null_3.1.0_SHA256SUMS" + suffix)
		if err != nil {
			t.Fatal(err)
		}
		return Document{Bytes: content}
	}
	in := Input{
		Source: provider.Address{Host: "registry.terraform.io", Namespace: "hashicorp", Type: "null"},
		Tool:   provider.Terraform, Version: version("3.1.0"), Now: now,
		Keys: []SigningKey{{ASCIIArmor: hashicorpKey}}, Sums: read(""), Signature: read(".sig"),
		Packages: map[provider.Platform]string{
			linux: "53e30545ff8926a8e30ad30648991ca8b93b6fa496272cd23b26763c8ee84515",
		},
	}
	v := accepted(t, Decide(t.Context(), in))
	warned(t, v, nil)
	if got := v.Verified; got.Tier != fact.Official || got.Signer != hashicorpFingerprint || len(got.ZH) != 11 {
		t.Errorf("%+v", got)
	}
	for _, change := range []func(*Input){
		func(in *Input) { in.Sums.Bytes = append([]byte("\n"), in.Sums.Bytes...) },
		func(in *Input) { in.Sums.Bytes = in.Sums.Bytes[:len(in.Sums.Bytes)-1] },
		func(in *Input) {
			in.Signature.Bytes = slices.Concat(in.Signature.Bytes[:100], []byte("x"), in.Signature.Bytes[101:])
		},
	} {
		if v := Decide(t.Context(), with(in, change)); v.Err == nil {
			t.Errorf("accepted after a change: %+v", v.Verified)
		}
	}
	refused(t, Decide(t.Context(), with(in, noKeys)), neverUnsigned, "HashiCorp", "registry.terraform.io/hashicorp")
	in.Version = version("3.2.0")
	refused(t, Decide(t.Context(), in), otherRelease, "null_3.1.0")
}

// The embedded keys are those that the fingerprints name, and they sign for these namespaces and no others
// (R-AUTH-28).
func TestBuiltIn(t *testing.T) {
	t.Parallel()
	a := builtIn()
	for i, want := range [][2]string{
		{"C874011F0AB405110D02105534365D9472D7468F", "HashiCorp Security (hashicorp.com/security)"},
		{"E3E6E43D84CB852EADB0051D0C0AF313E5FD9F80", "OpenTofu (This key is used to sign opentofu providers)"},
		{"51890657C5ACDB4B823086567D72D4268E4660FC", "HashiCorp Security (Terraform Partner Signing)"},
	} {
		k := append(slices.Clone(a.keys), a.partner.keys...)[i]
		if k.fingerprint != want[0] || !strings.HasPrefix(k.owner, want[1]) {
			t.Errorf("%s, want %s", k, want)
		}
	}
	for _, test := range []struct{ host, namespace, want string }{
		{"registry.terraform.io", "hashicorp", "C874011F0AB405110D02105534365D9472D7468F"},
		{"registry.opentofu.org", "hashicorp", "E3E6E43D84CB852EADB0051D0C0AF313E5FD9F80"},
		{"registry.opentofu.org", "opentofu", "E3E6E43D84CB852EADB0051D0C0AF313E5FD9F80"},
		{"registry.terraform.io", "opentofu", ""},
		{"registry.acme.dev", "hashicorp", ""},
		{"registry.terraform.io:8443", "hashicorp", ""},
	} {
		source := provider.Address{Host: test.host, Namespace: test.namespace, Type: "widget"}
		found := a.publisherOf(source)
		if BuiltIn(source) != (test.want != "") || found != nil && found.fingerprint != test.want {
			t.Errorf("%s: %+v", source, found)
		}
	}
}

// A registry that serves its own key for an official namespace is refused, whatever was recorded, until the
// policy names the key. The tier is then community. The built-in
// signer stays allowed.
func TestOfficialNamespaces(t *testing.T) {
	t.Parallel()
	key := testkeys.New("HashiCorp Security", made, never)
	for _, namespace := range []string{
		"registry.terraform.io/hashicorp", "registry.opentofu.org/hashicorp", "registry.opentofu.org/opentofu",
	} {
		source := address(namespace + "/widget")
		in := release(source, "1.0.0", key)
		in.Signers = &fact.Signer{Fingerprints: []string{key.Fingerprint()}, Tier: fact.Official}
		refused(t, Decide(t.Context(), in), newOfficialKey, `signers = {"`+source.Short(in.Tool)+`": ["`+key.Fingerprint()+`"]}`)
		in.Policy = policy(t, fact.Policy{Signers: map[string][]string{namespace: {key.Fingerprint()}}})
		if v := accepted(t, Decide(t.Context(), in)); v.Verified.Tier != fact.Community {
			t.Errorf("%s: %+v", source, v)
		}
	}
	own := testkeys.New("HashiCorp", made, never)
	in := release(official, "1.0.0", own)
	in.Policy = policy(t, fact.Policy{Signers: map[string][]string{"hashicorp/widget": {key.Fingerprint()}}})
	if v := accepted(t, anchorsOf(own, key).decide(t.Context(), in)); v.Verified.Tier != fact.Official {
		t.Errorf("tier %s", v.Verified.Tier)
	}
}

// anchorsOf are anchors with keys that tests can sign with.
func anchorsOf(official, partner testkeys.Key) anchors {
	keys := readRing([]SigningKey{{ASCIIArmor: official.Block()}}).keys
	keys[0].entries = nil
	return anchors{
		publishers: []publisher{{"HashiCorp", "registry.terraform.io", "hashicorp", official.Fingerprint()}},
		keys:       keys, partner: readRing([]SigningKey{{ASCIIArmor: partner.Block()}}), maxTime: time.Minute,
	}
}

// Where the registry serves an expired copy of a built-in key, the embedded prolonged one counts. A key with
// the same fingerprint that is another key does not.
func TestEmbeddedCopyOfKey(t *testing.T) {
	t.Parallel()
	key := testkeys.New("HashiCorp", made, signed)
	old := key.Block()
	key.Prolong(signed, never)
	a := anchorsOf(key, key)
	in := release(official, "1.0.0", key)
	in.Signature.Bytes = key.Sign(string(in.Sums.Bytes), signed.AddDate(1, 0, 0))
	in.Keys[0].ASCIIArmor = old
	warned(t, accepted(t, a.decide(t.Context(), in)), nil)
	a.keys = nil
	warned(t, accepted(t, a.decide(t.Context(), in)), expiredKey, "2024-01-01", "2025-01-01")

	forged := *readRing(in.Keys).keys[0]
	forged.parts = slices.Clone(forged.parts)
	forged.parts[0].head = &packet.OpaquePacket{Tag: tagPublicKey, Contents: []byte("another key")}
	a.keys = []*ringKey{&forged}
	refused(t, a.decide(t.Context(), in), badKey, "two different keys")
}

// A source's signers are those of its first use. Another key is refused until the root module allows it.
func TestSignerChanges(t *testing.T) {
	t.Parallel()
	k1, k2 := testkeys.New("Acme", made, never), testkeys.New("Mallory", made, never)
	first := accepted(t, Decide(t.Context(), release(acme, "1.4.0", k1)))
	next := func(key testkeys.Key, changes ...func(*Input)) Verdict {
		in := release(acme, "1.5.0", key)
		in.Signers = signers(first.Verified.Signer)
		return Decide(t.Context(), with(in, changes...))
	}
	accepted(t, next(k1))
	refused(t, next(k2), signerChanged, "verification failed", "Mallory", "1.5.0",
		`signers = {"registry.acme.dev/acme/widget": ["`+k1.Fingerprint()+`", "`+k2.Fingerprint()+`"]}`)
	refused(t, next(k2, byTofu), signerChanged, `signers = {"acme/widget": [`)

	named := func(key string, fingerprints ...string) func(*Input) {
		return func(in *Input) { in.Policy = policy(t, fact.Policy{Signers: map[string][]string{key: fingerprints}}) }
	}
	accepted(t, next(k2, named("registry.acme.dev/acme/widget", k1.Fingerprint(), k2.Fingerprint())))
	// What the policy names is the whole list, and that of the source counts more than that of the namespace.
	refused(t, next(k1, named("registry.acme.dev/acme", k2.Fingerprint())), signerNotAllowed, k1.Fingerprint())
	accepted(t, next(k1, named("registry.acme.dev/acme/gadget", k2.Fingerprint())))
}

// The signer that was recorded for the version itself counts where somebody took it out of the signer/ fact, or
// removed that fact.
func TestRecordedSigner(t *testing.T) {
	t.Parallel()
	k1, k2 := testkeys.New("Acme", made, never), testkeys.New("Mallory", made, never)
	recorded := accepted(t, Decide(t.Context(), release(acme, "1.0.0", k1))).Verified
	for name, test := range map[string]struct {
		signers *fact.Signer
		want    *alarm
	}{
		"exchanged":            {signers(k2.Fingerprint()), signerChanged},
		"removed":              {nil, signerChanged},
		"emptied":              {&fact.Signer{Tier: fact.UnsignedTier}, signerChanged},
		"both sign for source": {signers(k1.Fingerprint(), k2.Fingerprint()), nil},
	} {
		in := with(release(acme, "1.0.0", k2), func(in *Input) { in.Recorded, in.Signers = recorded, test.signers })
		if v := Decide(t.Context(), in); test.want != nil {
			refused(t, v, test.want, k1.Fingerprint())
		} else if accepted(t, v); v.Verified.Signer != k2.Fingerprint() {
			t.Errorf("%s: signer %s", name, v.Verified.Signer)
		}
	}
}

// A good trust signature makes a partner, and a bad one refuses the version, for terraform only (R-AUTH-20,
// R-AUTH-22).
func TestPartner(t *testing.T) {
	t.Parallel()
	key, other := testkeys.New("Acme", made, never), testkeys.New("Other", made, never)
	partner := testkeys.New("Partner Signing", made, never)
	a := anchorsOf(other, partner)
	vouch := func(by testkeys.Key, over []byte) string {
		return testkeys.Armor(openpgp.SignatureType, by.Sign(string(over), signed))
	}
	for name, test := range map[string]struct {
		trust string
		want  fact.Tier // empty: terraform refuses
	}{
		"none":                       {"", fact.Community},
		"good":                       {vouch(partner, key.Binary()), fact.Partner},
		"by another key":             {vouch(other, key.Binary()), ""},
		"over the armor":             {vouch(partner, []byte(key.Block())), ""},
		"over another key":           {vouch(partner, other.Binary()), ""},
		"garbage":                    {"garbage", ""},
		"empty armor":                {testkeys.Armor(openpgp.SignatureType, nil), ""},
		"a key, not a signature":     {partner.Block(), ""},
		"damaged armor":              {vouch(partner, key.Binary())[:80], ""},
		"of another offered key":     {"", fact.Community},
		"good, signed by two copies": {vouch(partner, key.Binary()), fact.Partner},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			in := release(acme, "1.0.0", key)
			in.Keys[0].TrustSignature = test.trust
			switch name {
			case "of another offered key":
				in.Keys = append(in.Keys, SigningKey{ASCIIArmor: other.Block(), TrustSignature: "garbage"})
			case "good, signed by two copies":
				in.Keys = append(in.Keys, SigningKey{ASCIIArmor: key.Block()})
			}
			v := a.decide(t.Context(), in)
			if test.want == "" {
				refused(t, v, trustSignature, key.Fingerprint())
			} else if accepted(t, v); v.Verified.Tier != test.want {
				t.Errorf("tier %s, want %s", v.Verified.Tier, test.want)
			}
			in.Tool = provider.OpenTofu
			if v := accepted(t, a.decide(t.Context(), in)); v.Verified.Tier != fact.Community {
				t.Errorf("tofu: tier %s", v.Verified.Tier)
			}
		})
	}
}
