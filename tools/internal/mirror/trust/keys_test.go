package trust

import (
	"bytes"
	"crypto/rand"
	"crypto/rsa"
	"strings"
	"testing"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/packet"

	"rules_tf_mirror/tests/fakes/trustfixtures/testkeys"
)

const document = "the signed list\n"

// check verifies a signature over document.
func check(t *testing.T, blocks []string, file []byte, at time.Time) (signature, finding) {
	t.Helper()
	var entries []SigningKey
	for _, block := range blocks {
		entries = append(entries, SigningKey{ASCIIArmor: block})
	}
	return readRing(entries).verify(t.Context(), []byte(document), file, at)
}

// good returns a signature that must be good.
func good(t *testing.T, blocks []string, file []byte, at time.Time) signature {
	t.Helper()
	found, defect := check(t, blocks, file, at)
	if defect.alarm != nil {
		t.Fatalf("no good signature: %s %q", defect.Reason, defect.args)
	}
	return found
}

// bad checks that there is no good signature, and what is reported.
func bad(t *testing.T, blocks []string, file []byte, at time.Time, want *alarm, texts ...string) {
	t.Helper()
	_, defect := check(t, blocks, file, at)
	if defect.alarm == nil {
		t.Fatalf("a good signature, want %s", want.Reason)
	}
	text := defect.text(" ", "x", "", defect.args...)
	if defect.alarm != want {
		t.Errorf("%s, want %s", text, want.Reason)
	}
	for _, part := range texts {
		if !strings.Contains(text, part) {
			t.Errorf("%q lacks %q", text, part)
		}
	}
}

// Armor as registries and people write it: what the tools' reader accepts is accepted.
func TestArmorSpellings(t *testing.T) {
	t.Parallel()
	key := testkeys.New("Acme", made, never)
	block, file := key.Block(), key.Sign(document, signed)
	checksum := block[strings.LastIndex(block, "\n="):strings.Index(block, "\n-----END")]
	for name, text := range map[string]string{
		"CR LF":              strings.ReplaceAll(block, "\n", "\r\n"),
		"headers":            strings.Replace(block, "BLOCK-----\n", "BLOCK-----\nVersion: GnuPG v2\n", 1),
		"text around":        "Our release key:\n\n" + block + "\nThank you.\n",
		"no checksum":        strings.Replace(block, checksum, "", 1),
		"wrong checksum":     strings.Replace(block, checksum, "\n=AAAA", 1),
		"spaces at line end": strings.ReplaceAll(block, "\n", "  \n"),
		"no end line":        block[:strings.Index(block, "-----END")],
	} {
		if _, defect := check(t, []string{text}, file, now); defect.alarm != nil {
			t.Errorf("%s: %s %q", name, defect.Reason, defect.args)
		}
	}
	for name, text := range map[string]string{
		"empty":                  "",
		"only the begin line":    "-----BEGIN PGP PUBLIC KEY BLOCK-----\n",
		"no body":                "-----BEGIN PGP PUBLIC KEY BLOCK-----\n\n-----END PGP PUBLIC KEY BLOCK-----\n",
		"base64 without armor":   strings.Join(strings.Split(block, "\n")[2:5], ""),
		"escaped newlines":       strings.ReplaceAll(block, "\n", `\n`),
		"damaged base64":         strings.Replace(block, "\n\n", "\n\n!!!!", 1),
		"a signature":            testkeys.Armor(openpgp.SignatureType, file),
		"a signature as a key":   testkeys.Armor(openpgp.PublicKeyType, file),
		"half a key":             testkeys.Armor(openpgp.PublicKeyType, key.Binary()[:60]),
		"a key without its end":  testkeys.Armor(openpgp.PublicKeyType, key.Binary()[:len(key.Binary())-3]),
		"a key of another kind":  testkeys.Armor(openpgp.PublicKeyType, append([]byte{0x98, 6}, 3, 0, 0, 0, 0, 1)),
		"a key that is one byte": testkeys.Armor(openpgp.PublicKeyType, []byte{0x98, 1, 4}),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			bad(t, []string{text}, file, now, badKey, "key entry 1")
		})
	}
}

// One broken key in a block does not hide the others, wherever it stands. Packets of other kinds and signatures
// by other people do not matter.
func TestBrokenKeyInBlock(t *testing.T) {
	t.Parallel()
	key, broken := testkeys.New("Good", made, never), testkeys.New("Broken", made, never)
	flipped := bytes.Clone(broken.Binary())
	flipped[len(flipped)-1] ^= 1
	damaged := testkeys.Armor(openpgp.PublicKeyType, flipped)
	for _, block := range []string{
		join(damaged, key.Block()), join(key.Block(), damaged), join(bare(broken.Entity.PrimaryKey), key.Block()),
	} {
		good(t, []string{block}, key.Sign(document, signed), now)
		bad(t, []string{block}, broken.Sign(document, signed), now, badKey, broken.Fingerprint())
	}
	for name := range key.Entity.Identities {
		must(0, key.Entity.SignIdentity(name, broken.Entity, nil))
	}
	body := bytes.NewBuffer(key.Binary())
	for _, extra := range []*packet.OpaquePacket{
		{Tag: 17, Contents: []byte("a photo")}, {Tag: 63, Contents: []byte("new")}, {Tag: 12, Contents: []byte{0, 6}},
	} {
		must(0, extra.Serialize(body))
	}
	good(t, []string{testkeys.Armor(openpgp.PublicKeyType, body.Bytes())}, key.Sign(document, signed), now)
}

// Of several copies of a key the newest self-signature counts, in whatever order they come, also when it
// shortens the life.
func TestCopiesOfOneKey(t *testing.T) {
	t.Parallel()
	key := testkeys.New("Acme", made, signed)
	old := key.Block()
	key.Prolong(signed.AddDate(0, -2, 0), never)
	renewed := key.Block()
	key.Prolong(signed.AddDate(0, -1, 0), signed.AddDate(0, 1, 0))
	shortened := key.Block()
	file := key.Sign(document, signed)
	for name, test := range map[string]struct {
		blocks  []string
		expired bool
	}{
		"old":          {[]string{old}, true},
		"old, renewed": {[]string{old, renewed}, false},
		"renewed, old": {[]string{renewed, old}, false},
		"in one block": {[]string{join(old, renewed)}, false},
		"shortened":    {[]string{renewed, shortened, old}, true},
	} {
		if found := good(t, test.blocks, file, now); found.expired != test.expired {
			t.Errorf("%s: %+v", name, found)
		}
	}
	// A subkey that only one copy has is taken over, and a revocation in any copy counts.
	bareCopy := key.Block()
	key.AddSubkey(made, never)
	full, bySubkey := key.Block(), key.SignBySubkey(document, signed)
	good(t, []string{bareCopy, full}, bySubkey, now)
	good(t, []string{full, full}, bySubkey, now)
	key.RevokeUserID(signed, false)
	bad(t, []string{full, key.Block()}, bySubkey, now, revoked, "January 2024")
	key.RevokeUserID(signed, true) // a user id that was never certified has no self-signature in go-crypto's data
	bad(t, []string{key.Block()}, bySubkey, now, badKey, "no user id")
	// A private key beside the public one is published all the same.
	secret := new(bytes.Buffer)
	must(0, key.Entity.SerializePrivateWithoutSigning(secret, nil))
	bad(t, []string{full, testkeys.Armor(openpgp.PrivateKeyType, secret.Bytes())}, bySubkey, now, secretKey)
}

// Which user id decides about expiry does not depend on chance: the primary mark, then the newer certification,
// then the name.
func TestSeveralUserIDs(t *testing.T) {
	t.Parallel()
	type id struct {
		owner   string
		primary bool
		expires time.Time
	}
	end := signed.AddDate(1, 0, 0)
	for name, test := range map[string]struct {
		ids  []id
		want time.Time
	}{
		"the first is primary":      {[]id{{"B", false, end}}, never},
		"two primary, one is newer": {[]id{{"B", true, end}}, end},
		"equal but for the name":    {[]id{{"C", true, end}, {"B", true, end.AddDate(1, 0, 0)}}, end.AddDate(1, 0, 0)},
	} {
		key := testkeys.New("A", made, never)
		for _, id := range test.ids {
			key.AddUserID(id.owner, id.primary, signed, id.expires)
		}
		block, file := key.Block(), key.Sign(document, signed)
		for range 20 {
			if found := good(t, []string{block}, file, signed); !found.expires.Equal(test.want) {
				t.Fatalf("%s: expires %v, want %v", name, found.expires, test.want)
			}
		}
	}
}

// certified returns a key with a user id.
func certified(private *packet.PrivateKey) testkeys.Key {
	ids := map[string]*openpgp.Identity{}
	entity := &openpgp.Entity{PrimaryKey: &private.PublicKey, PrivateKey: private, Identities: ids}
	must(0, entity.AddUserId("Acme", "", "", &packet.Config{Time: func() time.Time { return made }}))
	return testkeys.Key{Entity: entity}
}

// Whoever breaks a weak primary key can add a subkey of his own, so a strong subkey does not help. Not parallel: it
// sets an environment variable.
func TestWeakPrimaryKey(t *testing.T) {
	t.Setenv("GODEBUG", "rsa1024min=0") // go-crypto would not make such keys, nor refuse them
	for bits, want := range map[int]*alarm{768: weakKey, 1024: nil} {
		private := packet.NewRSAPrivateKey(made, must(rsa.GenerateKey(rand.Reader, bits)))
		key := certified(private)
		key.AddSubkey(made, never) // Ed25519
		blocks := []string{key.Block()}
		for _, file := range [][]byte{key.Sign(document, signed), key.SignBySubkey(document, signed)} {
			if want != nil {
				bad(t, blocks, file, now, want, "768 bits")
			} else if found := good(t, blocks, file, now); found.bits != bits {
				t.Errorf("%d bits, want %d", found.bits, bits)
			}
		}
	}
}
