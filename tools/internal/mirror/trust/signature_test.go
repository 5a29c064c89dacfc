package trust

import (
	"bytes"
	"encoding/binary"
	"strings"
	"testing"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/packet"

	"rules_tf_mirror/tests/fakes/trustfixtures"
	"rules_tf_mirror/tests/fakes/trustfixtures/testkeys"
)

// The earlier end of primary key and signing subkey counts. Its last second belongs to the key's life.
func TestExpiry(t *testing.T) {
	t.Parallel()
	short, long := signed.AddDate(1, 0, 0), signed.AddDate(2, 0, 0)
	for name, test := range map[string]struct{ primary, subkey, want time.Time }{
		"subkey first":  {long, short, short},
		"primary first": {short, long, short},
		"subkey only":   {never, short, short},
		"primary only":  {short, never, short},
		"neither":       {never, never, never},
	} {
		key := testkeys.New("Acme", made, test.primary)
		key.AddSubkey(made, test.subkey)
		blocks, file := []string{key.Block()}, key.SignBySubkey(document, signed)
		found := good(t, blocks, file, signed)
		if !found.expires.Equal(test.want) || found.expired || found.by.fingerprint != key.Fingerprint() {
			t.Errorf("%s: %+v", name, found)
		}
		if test.want.IsZero() {
			continue
		}
		if good(t, blocks, file, test.want).expired || !good(t, blocks, file, test.want.Add(time.Second)).expired {
			t.Errorf("%s: the end is not %s", name, test.want)
		}
	}
}

// Dates that cannot be. The clock's edge is the second: a signature of this one is good.
func TestDates(t *testing.T) {
	t.Parallel()
	key := testkeys.New("Acme", made, never)
	key.AddSubkey(now, never)
	blocks, file := []string{key.Block()}, key.Sign(document, signed)
	good(t, blocks, file, signed)
	good(t, blocks, key.Sign(document, made), made)
	bad(t, blocks, file, signed.Add(-1), impossibleDate, "2024-01-01", "2023-12-31")
	bad(t, blocks, key.Sign(document, made.Add(-time.Second)), now, impossibleDate, "2020-12-31", "2021-01-01")
	bad(t, blocks, key.SignBySubkey(document, signed), signed, impossibleDate, "2026-11-30")
	bad(t, blocks, key.SignBySubkey(document, signed), now, impossibleDate)
	bad(t, blocks, file, never, impossibleDate) // nobody set the clock
}

// A subkey that is not marked for signing cannot sign, although its primary key can.
func TestEncryptionSubkey(t *testing.T) {
	t.Parallel()
	key := testkeys.New("Acme", made, never)
	key.AddSubkey(made, never)
	subkey := &key.Entity.Subkeys[0]
	subkey.Sig.FlagSign, subkey.Sig.FlagEncryptStorage, subkey.Sig.EmbeddedSignature = false, true, nil
	must(0, subkey.Sig.SignKey(subkey.PublicKey, key.Entity.PrivateKey, nil))
	bad(t, []string{key.Block()}, key.SignBySubkey(document, signed), now, badKey, "not marked for signing")
	good(t, []string{key.Block()}, key.Sign(document, signed), now)
}

// Forms in which signature files are uploaded by mistake, and packets that no tool reads.
func TestSignatureFiles(t *testing.T) {
	t.Parallel()
	key := testkeys.New("Acme", made, never)
	file := key.Sign(document, signed)
	armored := testkeys.Armor(openpgp.SignatureType, file)
	id := binary.BigEndian.AppendUint64(nil, key.Entity.PrimaryKey.KeyId)
	raw := func(body ...[]byte) []byte {
		var buffer bytes.Buffer
		must(0, (&packet.OpaquePacket{Tag: tagSignature, Contents: bytes.Join(body, nil)}).Serialize(&buffer))
		return buffer.Bytes()
	}
	for name, test := range map[string]struct {
		file []byte
		text string
	}{
		"blank":                     {[]byte(" \r\n\n"), "empty"},
		"armored":                   {[]byte(armored), "ASCII-armored"},
		"armored after a byte mark": {[]byte("\ufeff\n" + armored), "ASCII-armored"},
		"clear-signed message":      {[]byte("-----BEGIN PGP SIGNED MESSAGE-----\n\n" + document), "ASCII-armored"},
		"JSON":                      {[]byte(`{"message": "Not Found"}`), "not an OpenPGP signature. Ask"},
		"control characters":        {[]byte("\x1b[2J\x1b[1;1H"), "not an OpenPGP signature. Ask"},
		"the list itself":           {[]byte(document), "not an OpenPGP signature. Ask"},
		"cut":                       {file[:len(file)-10], ""},
		"cut within the header":     {file[:1], ""},
		"zero bytes":                {make([]byte, 64), ""},
		"more than 64 KiB":          {append(bytes.Clone(file), make([]byte, maxSignatureBytes)...), "65536"},
		"version 3":                 {raw([]byte{3, 5, 0, 0, 0, 0, 0}, id, []byte{1, 8, 0, 0}), "not supported"},
		"MD5":                       {raw([]byte{4, 0, 1, 1, 0, 10, 9, 16}, id, []byte{0, 0, 0, 0}), "not supported"},
		"an unknown critical subpacket": {
			raw([]byte{4, 0, 22, 8, 0, 2, 1, 0x80 | 99, 0, 10, 9, 16}, id, []byte{0, 0}), "not supported",
		},
		"subpackets longer than it": {raw([]byte{4, 0, 22, 8, 0xff, 0xff, 9, 16}, id), "not supported"},
		"one byte":                  {raw([]byte{4}), "not supported"},
		"by a key of another algorithm": {
			testkeys.NewECDSA("ECDSA", made).SignNaming(key, false, document, signed), key.Fingerprint(),
		},
		"of a type that signs no document": {trustfixtures.Get("wrong-type").Signature, "0x10"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			bad(t, []string{key.Block()}, test.file, now, badSignature, test.text)
		})
	}
}

// No byte of the signed document and no hashed byte of the signature can be changed.
func TestEveryByteCounts(t *testing.T) {
	t.Parallel()
	key := testkeys.New("Acme", made, never)
	ring := readRing([]SigningKey{{ASCIIArmor: key.Block()}})
	file := key.Sign(document, signed)
	accepts := func(document, file []byte) bool {
		_, defect := ring.verify(t.Context(), document, file, now)
		return defect.alarm == nil
	}
	for i := range document {
		changed := []byte(document)
		changed[i] ^= 0x20
		if accepts(changed, file) || accepts([]byte(document)[:i], file) {
			t.Errorf("byte %d of the document does not count", i)
		}
	}
	free := freeBytes(file)
	for i := range file {
		changed := bytes.Clone(file)
		changed[i] ^= 0x01
		if accepts([]byte(document), changed) && !free[i] {
			t.Errorf("byte %d of %d of the signature does not count", i, len(file))
		}
	}
}

// freeBytes returns the positions in an EdDSA signature packet of version 4 (RFC 9580, 5.2.3) whose low bit
// nothing relies on: the two bytes of the digest's beginning, and the bit counts of the two numbers, which mean
// the same as long as the count of bytes stays.
func freeBytes(file []byte) map[int]bool {
	const header, fixed = 2, 4 // tag and length; version, type and the two algorithms
	area := func(at int) int { return at + 2 + int(file[at])<<8 + int(file[at+1]) }
	digest := area(area(header + fixed)) // behind the hashed and the unhashed subpackets
	r := digest + 2
	s := r + 2 + (int(file[r])<<8+int(file[r+1])+7)/8
	return map[int]bool{digest: true, digest + 1: true, r + 1: true, s + 1: true}
}

// Several signatures may stand in one file. The first by an offered key decides (R-AUTH-10).
func TestSeveralSignatures(t *testing.T) {
	t.Parallel()
	key, other := testkeys.New("Acme", made, never), testkeys.New("Other", made, never)
	file, wrong, unknown := key.Sign(document, signed), key.Sign("another list\n", signed), other.Sign(document, signed)
	blocks := []string{key.Block()}
	good(t, blocks, bytes.Join([][]byte{unknown, file, wrong, []byte("garbage")}, nil), now)
	good(t, blocks, append(bytes.Repeat(unknown, maxSignatures-1), file...), now)
	bad(t, blocks, append(bytes.Repeat(unknown, maxSignatures), file...), now, unknownIssuer)
	bad(t, blocks, append(wrong, file...), now, tampered, key.Fingerprint())
	bad(t, blocks, append([]byte("garbage"), file...), now, badSignature)
}

// The text about an unknown issuer has both sides, and no more than fits a screen. Foreign text cannot steer a
// terminal.
func TestUnknownIssuer(t *testing.T) {
	t.Parallel()
	blocks := []string{"garbage"}
	for range 12 {
		blocks = append(blocks, testkeys.New("Ev\x1b[31mil", made, never).Block())
	}
	signer, other := testkeys.New("Signer", made, never), testkeys.New("Other", made, never)
	bad(t, blocks, signer.Sign(document, signed), now, unknownIssuer, signer.Fingerprint(),
		"key entry 1 is not an ASCII-armored block", "5 more", "Ev [31mil")
	// The issuer's fingerprint counts more than a key id beside it (R-AUTH-12).
	good(t, []string{signer.Block()}, signer.SignNaming(other, true, document, signed), now)
	bad(t, []string{signer.Block()}, other.SignNaming(signer, false, document, signed), now, tampered)
}

// Line ends do not count in text mode and do in binary mode (R-AUTH-10).
func TestLineEnds(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]bool{"text-mode": true, "good": false} {
		in := fixtureInput(trustfixtures.Get(name))
		list := strings.ReplaceAll(string(in.Sums.Bytes), "\n", "\r\n")
		_, defect := readRing(in.Keys).verify(t.Context(), []byte(list), in.Signature.Bytes, in.Now)
		if isGood := defect.alarm == nil; isGood != want {
			t.Errorf("%s: good is %v, want %v", name, isGood, want)
		}
	}
}
