package trust

import (
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
)

func TestCheckRecorded(t *testing.T) {
	key := strings.Repeat("A", 40)
	pinned := fact.Policy{Signers: map[string][]string{"acme/a": {key}}}
	for _, c := range []struct {
		namespace, signer string
		tier              fact.Tier
		policy            fact.Policy
		ok                bool
	}{
		{"hashicorp", hashicorpFingerprint, fact.Official, fact.Policy{}, true},
		{"hashicorp", key, fact.Community, fact.Policy{}, false},
		{"acme", key, fact.Community, pinned, true},
		{"acme", key, fact.Official, pinned, false},
		{"acme", strings.Repeat("B", 40), fact.Community, pinned, false},
		{"acme", exposedFingerprint, fact.Community, fact.Policy{}, false},
		{"acme", "", fact.Checksum, fact.Policy{}, true},
		{"acme", "", fact.Checksum, fact.Policy{Strict: true}, false},
		{"acme", "", fact.LockFile, fact.Policy{}, false},
		{"acme", "", fact.UnsignedTier, fact.Policy{}, false},
		{"acme", "", fact.UnsignedTier, fact.Policy{Exceptions: map[string][]string{"acme/a": {"unsigned"}}}, true},
	} {
		policy, err := ParsePolicy(c.policy, provider.Terraform)
		if err != nil {
			t.Fatal(err)
		}
		err = CheckRecorded(Input{
			Source: provider.Address{Host: "registry.terraform.io", Namespace: c.namespace, Type: "a"},
			Tool:   provider.Terraform, Policy: policy, Recorded: &fact.Verified{Signer: c.signer, Tier: c.tier},
		})
		if (err == nil) != c.ok {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
