package trust

import (
	"bytes"
	"context"
	"crypto/dsa" //lint:ignore SA1019 an attacker does not mind
	"crypto/rand"
	"crypto/rsa"
	"errors"
	"fmt"
	"math/big"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/packet"

	"rules_tf_mirror/tests/fakes/trustfixtures/testkeys"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// number returns an odd number of exactly so many bits.
func number(bits int) *big.Int {
	n := must(rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), uint(bits-1))))
	return n.SetBit(n.SetBit(n, bits-1, 1), 0, 1)
}

func dsaKey(p, q, g int) *packet.PublicKey {
	parameters := dsa.Parameters{P: number(p), Q: number(q), G: number(g)}
	return packet.NewDSAPublicKey(made, &dsa.PublicKey{Parameters: parameters, Y: number(g)})
}

func curveKey(curve packet.Curve) *packet.PublicKey {
	config := &packet.Config{Algorithm: packet.PubKeyAlgoECDSA, Curve: curve}
	return must(openpgp.NewEntity("Mallory", "", "", config)).PrimaryKey
}

// bare returns the block of a key with a user id, subkeys and no signature at all.
func bare(primary *packet.PublicKey, subkeys ...*packet.PublicKey) string {
	var body bytes.Buffer
	err := errors.Join(primary.Serialize(&body), packet.NewUserId("Mallory", "", "").Serialize(&body))
	for _, subkey := range subkeys {
		copied := *subkey
		copied.IsSubkey = true
		err = errors.Join(err, copied.Serialize(&body))
	}
	must(0, err)
	return testkeys.Armor(openpgp.PublicKeyType, body.Bytes())
}

// join puts the keys of several blocks into one.
func join(blocks ...string) string {
	var body []byte
	for _, block := range blocks {
		body = append(body, must(dearmor(block, openpgp.PublicKeyType))...)
	}
	return testkeys.Armor(openpgp.PublicKeyType, body)
}

// certifiedOften returns a key that certified itself anew at many moments.
func certifiedOften(key testkeys.Key, from, to int) string {
	for _, identity := range key.Entity.Identities {
		var all []*packet.Signature
		for day := from; day < to; day++ {
			key.Prolong(made.AddDate(0, 0, day), never)
			copied := *identity.SelfSignature
			all = append(all, &copied)
		}
		identity.Signatures = all
	}
	return key.Block()
}

// Keys that would keep the machine busy are refused by their size and number, before anything is computed with
// them. Without the bounds the first takes minutes, and so is refused as tooCostly.
func TestCostlyKeys(t *testing.T) {
	t.Parallel()
	acmeKey := testkeys.New("Acme", made, never)
	good, block := acmeKey.Entity.PrimaryKey, acmeKey.Block()
	hugeDSA, longG, shortQ := dsaKey(16384, 65528, 16384), dsaKey(3072, 256, 60000), dsaKey(2048, 32, 2048)
	hugeRSA := packet.NewRSAPublicKey(made, &rsa.PublicKey{N: number(16384), E: 65537})
	brainpool, secp := curveKey(packet.CurveBrainpoolP512), curveKey(packet.CurveSecP256k1)
	var many []string
	for i := range maxKeys {
		many = append(many, testkeys.New(fmt.Sprint(i), made, never).Block())
	}
	ids := testkeys.New("Acme", made, never)
	for i := range maxPackets {
		ids.AddUserID(fmt.Sprint(i), false, made, never)
	}
	for name, test := range map[string]struct {
		blocks []string
		issuer *packet.PublicKey
		want   *alarm
		text   string
	}{
		"DSA":                  {[]string{bare(hugeDSA)}, hugeDSA, badKey, "p of 16384 and q of 65528 bits"},
		"DSA with a long g":    {[]string{bare(longG)}, longG, badKey, "DSA"},
		"DSA with a short q":   {[]string{bare(shortQ)}, shortQ, badKey, "q of 32 bits"},
		"DSA subkey":           {[]string{bare(good, hugeDSA)}, good, badKey, "q of 65528 bits"},
		"RSA":                  {[]string{bare(hugeRSA)}, hugeRSA, badKey, "16384 bits"},
		"brainpool":            {[]string{bare(brainpool)}, brainpool, badKey, "BrainpoolP512"},
		"secp256k1":            {[]string{bare(secp)}, secp, badKey, "SecP256k1"},
		"many self-signatures": {[]string{certifiedOften(acmeKey, 0, 250)}, good, badKey, "more than 200"},
		"the same in two copies": {
			[]string{certifiedOften(acmeKey, 0, 120), certifiedOften(acmeKey, 120, 240)}, good, badKey, "more than 200",
		},
		"many user ids":        {[]string{ids.Block()}, ids.Entity.PrimaryKey, badKey, "more than 200"},
		"more than 1 MiB":      {[]string{block + strings.Repeat("x", maxKeyBytes)}, good, badKey, "1048576 bytes"},
		"1 MiB in two entries": {[]string{strings.Repeat("x", maxKeyBytes-10), block}, good, badKey, "1048576 bytes"},
		"many entries":         {append(slices.Clone(many), block), good, unknownIssuer, "32 keys"},
		"many keys in one entry": {
			[]string{join(append(slices.Clone(many), block)...)}, good, badKey, "32 keys",
		},
	} {
		t.Run(name, func(t *testing.T) {
			in := release(acme, "1.0.0", acmeKey)
			in.Keys = nil
			for _, block := range test.blocks {
				in.Keys = append(in.Keys, SigningKey{ASCIIArmor: block})
			}
			issuer := testkeys.Key{Entity: &openpgp.Entity{PrimaryKey: test.issuer}}
			in.Signature.Bytes = acmeKey.SignNaming(issuer, false, string(in.Sums.Bytes), signed)
			refused(t, Decide(t.Context(), in), test.want, test.text)
		})
	}
}

// A real signer with a long history is accepted.
func TestBoundsAreWide(t *testing.T) {
	t.Parallel()
	key := testkeys.New("Acme", made, never)
	in := release(acme, "1.0.0", key)
	in.Keys[0].ASCIIArmor = certifiedOften(key, 0, maxPackets-2)
	accepted(t, Decide(t.Context(), in))
}

// costlyDSA returns a key that costs as much as the bounds allow. p is no prime, since it takes long to find one.
// Signatures are good all the same: q is the order of g.
func costlyDSA() testkeys.Key {
	one := big.NewInt(1)
	q := must(rand.Prime(rand.Reader, 256))
	small := new(big.Int)
	for k := int64(2); !small.ProbablyPrime(10); k += 2 {
		small.Add(small.Mul(q, big.NewInt(k)), one)
	}
	root := new(big.Int).Exp(big.NewInt(2), new(big.Int).Div(new(big.Int).Sub(small, one), q), small)
	rest := number(maxDSABits - small.BitLen())
	p := new(big.Int).Mul(small, rest)
	// g is root modulo small and 1 modulo rest.
	g := new(big.Int).Mul(new(big.Int).Sub(root, one), new(big.Int).ModInverse(rest, small))
	g.Mod(g.Add(g.Mul(g, rest), one), p)
	private := &dsa.PrivateKey{P: p, Q: q, G: g, Y: g, X: one}
	return certified(packet.NewDSAPrivateKey(made, private))
}

func isAnyGoroutineIn(function string) bool {
	stacks := make([]byte, 1<<20)
	return bytes.Contains(stacks[:runtime.Stack(stacks, true)], []byte(function))
}

// What is possible within the bounds ends with the context, or with the time of a decision.
// It is serial because it looks at all goroutines.
func TestCancel(t *testing.T) {
	key := costlyDSA()
	in := release(acme, "1.0.0", key)
	accepted(t, Decide(t.Context(), in)) // the key is good, and would be believed
	for _, identity := range key.Entity.Identities {
		identity.Signatures = slices.Repeat(identity.Signatures, maxPackets-2)
	}
	in.Keys[0].ASCIIArmor = key.Block() // costs more than half a second
	ctx, cancel := context.WithCancelCause(t.Context())
	go func() {
		for !isAnyGoroutineIn("crypto/dsa.Verify") && t.Context().Err() == nil {
			time.Sleep(time.Millisecond)
		}
		cancel(errors.New("interrupted"))
	}()
	refused(t, Decide(ctx, in), stopped, "interrupted")
	if !isAnyGoroutineIn("verifySignature") {
		t.Error("Decide has waited for the end of the arithmetic")
	}
	refused(t, Decide(ctx, with(in, mirrored)), stopped)

	impatient := builtIn()
	impatient.maxTime = 20 * time.Millisecond
	refused(t, impatient.decide(t.Context(), in), tooCostly, "20ms")
}
