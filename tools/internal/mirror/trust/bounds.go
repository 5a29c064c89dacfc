package trust

import (
	"crypto/dsa" //lint:ignore SA1019 some publishers still sign with such a key
	"crypto/rsa"
	"fmt"
	"slices"

	"github.com/ProtonMail/go-crypto/openpgp/packet"
)

// A registry decides which keys this machine computes with, and a key of 20 KB can be made to cost a minute. These
// bounds are checked before any arithmetic. Real registries offer one to three keys of some KB.
const (
	maxKeyBytes = 1 << 20 // of all entries together
	maxKeys     = 32      // in all entries together
	maxPackets  = 200     // user ids, subkeys and self-signatures of one key
	maxRSABits  = 8192
	maxDSABits  = 3072
)

// Lengths of RSA and DSA keys. Shorter ones than minBits are refused, as Go does it for RSA. Below
// usualBits there is a warning.
const (
	minBits   = 1024
	usualBits = 2048
)

var tooManyPackets = fmt.Sprintf("it has more than %d user ids, subkeys and self-signatures", maxPackets)

// curves are those of the keys that terraform's publishers use. Arithmetic on others is slow.
var curves = []packet.Curve{
	packet.CurveNistP256, packet.CurveNistP384, packet.CurveNistP521, packet.Curve25519, packet.Curve448,
}

// strength returns the length of an RSA or DSA key in bits, 0 for other algorithms, or why this machine does not
// compute with the key.
func strength(public *packet.PublicKey) (bits int, problem string) {
	if !public.PubKeyAlgo.CanSign() {
		return 0, "" // nothing is computed with it
	}
	switch key := public.PublicKey.(type) {
	case *rsa.PublicKey:
		if bits = key.N.BitLen(); bits > maxRSABits {
			problem = fmt.Sprintf("it contains an RSA key of %d bits; the limit is %d", bits, maxRSABits)
		}
		return bits, problem
	case *dsa.PublicKey:
		p, q := key.P.BitLen(), key.Q.BitLen()
		if max(p, key.G.BitLen(), key.Y.BitLen()) > maxDSABits || q < 160 || q > 256 {
			const text = "it contains a DSA key with p of %d and q of %d bits; p is limited to %d and q to between 160 and 256"
			problem = fmt.Sprintf(text, p, q, maxDSABits)
		}
		return p, problem
	}
	if curve, err := public.Curve(); err != nil || !slices.Contains(curves, curve) {
		problem = fmt.Sprintf("it uses an unsupported algorithm (%d %s)", public.PubKeyAlgo, curve)
	}
	return 0, problem
}

// parse has go-crypto parse a packet.
func parse(p *packet.OpaquePacket) (parsed packet.Packet, err error) {
	err = guard(func() (err error) {
		parsed, err = p.Parse()
		return err
	})
	return parsed, err
}

// guard makes a crash of go-crypto an error. Its input is whatever a registry answers.
func guard(call func() error) (err error) {
	defer func() {
		if crash := recover(); crash != nil {
			err = fmt.Errorf("the OpenPGP library crashed: %v", crash)
		}
	}()
	return call()
}
