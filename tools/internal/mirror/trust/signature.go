package trust

import (
	"bytes"
	"cmp"
	"context"
	"crypto"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp"
	pgperrors "github.com/ProtonMail/go-crypto/openpgp/errors"
	"github.com/ProtonMail/go-crypto/openpgp/packet"

	"rules_tf_mirror/tools/internal/support/printable"
)

// Bounds on a signature file. A real one has some hundred bytes and one signature.
const (
	maxSignatureBytes = 64 << 10
	maxSignatures     = 16
)

// signature is a good signature. Whether its key may sign for the source, and whether SHA-1 will do, is decided by
// acceptSignature.
type signature struct {
	by      *ringKey
	bits    int       // length of the shorter RSA or DSA key of the two that count; 0 for other algorithms
	created time.Time // as the signer claims
	expires time.Time // the earlier end of the primary key and the subkey that signed; zero: never
	expired bool
	sha1    bool
}

// finding is an alarm with what its text needs. The zero value means that nothing is wrong.
type finding struct {
	*alarm
	args []any
}

func (a *alarm) with(args ...any) finding { return finding{a, args} }

// because is with for an alarm whose text is written where it is raised.
func (a *alarm) because(format string, args ...any) finding {
	return a.with(fmt.Sprintf(format, args...))
}

// verify checks a detached signature file as the tools do: the first signature by an offered key decides.
func (r *ring) verify(ctx context.Context, document, file []byte, now time.Time) (signature, finding) {
	refuse := func(format string, args ...any) (signature, finding) {
		return signature{}, badSignature.because(format, args...)
	}
	switch text := bytes.TrimLeft(file, "\ufeff \t\r\n"); {
	case len(file) > maxSignatureBytes:
		return refuse("It has %d bytes; the limit is %d", len(file), maxSignatureBytes)
	case len(text) == 0:
		return refuse("It is empty")
	case bytes.HasPrefix(text, []byte("-----BEGIN PGP")):
		return refuse("It is ASCII-armored, but terraform and tofu require a binary signature")
	}
	defect := badSignature.because("It contains no signature")
	packets := packet.NewOpaqueReader(bytes.NewReader(file))
	for range maxSignatures {
		next, err := packets.Next()
		if err == io.EOF || ctx.Err() != nil {
			break
		}
		if err != nil || next.Tag != tagSignature {
			return refuse("It is not an OpenPGP signature")
		}
		sig, unusable := readSignature(next)
		switch {
		case unusable.alarm != nil:
			return signature{}, unusable
		case len(r.keys) == 0:
			return signature{}, badKey.because("No offered key can be read: %s", r.offered())
		}
		for _, k := range r.keys {
			if k.public(*sig.IssuerKeyId) != nil {
				return k.verify(document, next, sig, now)
			}
		}
		issuer := cmp.Or(fmt.Sprintf("%X", sig.IssuerFingerprint), fmt.Sprintf("%016X", *sig.IssuerKeyId))
		defect = unknownIssuer.with(issuer, r.offered())
	}
	return signature{}, defect
}

// readSignature reads a packet with the signature of a document, which must name the key that made it.
func readSignature(raw *packet.OpaquePacket) (*packet.Signature, finding) {
	parsed, err := parse(raw)
	sig, ok := parsed.(*packet.Signature)
	switch {
	case err != nil || !ok:
		return nil, badSignature.because("Its format is not supported (%v)", err)
	case sig.SigType != packet.SigTypeBinary && sig.SigType != packet.SigTypeText:
		return nil, badSignature.because("Its type 0x%02X is not a document signature", uint8(sig.SigType))
	case sig.IssuerKeyId == nil:
		return nil, badSignature.because("It has no issuer")
	}
	return sig, finding{}
}

// offered lists what is wrong with key entries, and the keys.
func (r *ring) offered() string {
	texts := slices.Clone(r.problems)
	for _, k := range r.keys {
		texts = append(texts, k.String())
	}
	if more := len(texts) - 8; more > 0 {
		texts = append(texts[:8], fmt.Sprintf("%d more", more))
	}
	return strings.Join(texts, "; ")
}

// verify checks a signature with the key that has its issuer's id.
func (k *ringKey) verify(
	document []byte, raw *packet.OpaquePacket, sig *packet.Signature, now time.Time,
) (signature, finding) {
	used, bits, defect := k.signingKey(*sig.IssuerKeyId)
	if defect.alarm != nil {
		return signature{}, defect
	}
	err := guard(func() error {
		var file bytes.Buffer
		if err := raw.Serialize(&file); err != nil {
			return err
		}
		config := &packet.Config{Time: func() time.Time { return now }}
		keys := openpgp.EntityList{used.Entity}
		_, _, err := openpgp.VerifyDetachedSignature(keys, bytes.NewReader(document), &file, config)
		return err
	})
	var mismatch pgperrors.SignatureError
	if errors.As(err, &mismatch) && !strings.Contains(string(mismatch), "notation") {
		return signature{}, tampered.with(k)
	}
	if defect := k.judge(used, sig, now); defect.alarm != nil {
		return signature{}, defect
	}
	expired := errors.Is(err, pgperrors.ErrKeyExpired)
	if err != nil && !expired {
		why := printable.Short(err.Error(), 200)
		return signature{}, badSignature.because("It names the key %s, and cannot be accepted: %s", k, why)
	}
	self, _ := used.Entity.PrimarySelfSignature()
	ends := earlier(lifetime(used.Entity.PrimaryKey, self), lifetime(used.PublicKey, used.SelfSignature))
	return signature{
		by: k, bits: bits, created: sig.CreationTime, expires: ends, expired: expired, sha1: sig.Hash == crypto.SHA1,
	}, finding{}
}

// signingKey returns the primary key or subkey with an id if it may sign, and the length of the shorter of the two if
// they are RSA or DSA keys. Whoever breaks the primary key can add a subkey, so both must be strong.
func (k *ringKey) signingKey(id uint64) (used openpgp.Key, bits int, defect finding) {
	for _, p := range []*part{&k.parts[0], k.public(id)} {
		if p.bits > 0 && (bits == 0 || p.bits < bits) {
			bits = p.bits
		}
	}
	switch {
	case k.secret:
		return used, bits, secretKey.with(k)
	case k.problem != "":
		return used, bits, badKey.because("Key %s: %s", k, k.problem)
	case bits > 0 && bits < minBits:
		return used, bits, weakKey.with(k, bits, minBits)
	}
	entity, err := k.entity()
	if err != nil {
		why := printable.Short(err.Error(), 200)
		return used, bits, badKey.because("Key %s has invalid self-signatures: %s", k, why)
	}
	keys := openpgp.EntityList{entity}.KeysByIdUsage(id, packet.KeyFlagSign)
	if len(keys) == 0 {
		return used, bits, badKey.because("Key %s is not marked for signing", k)
	}
	return keys[0], bits, finding{}
}

// judge checks revocations and dates. go-crypto does so too, but it stops at an expired key, and such a key is accepted
// here, as the tools accept it.
func (k *ringKey) judge(used openpgp.Key, sig *packet.Signature, now time.Time) finding {
	self, identity := used.Entity.PrimarySelfSignature()
	revocations := slices.Concat(used.Entity.Revocations, used.Revocations)
	if identity != nil {
		revocations = append(revocations, identity.Revocations...)
	}
	if len(revocations) > 0 {
		why := ""
		if text := revocations[0].RevocationReasonText; text != "" {
			why = " (" + printable.Quote(text, 100) + ")"
		}
		return revoked.with(k, revocations[0].CreationTime.UTC().Format("January 2006"), why)
	}
	made := used.PublicKey.CreationTime
	if primary := used.Entity.PrimaryKey.CreationTime; primary.After(made) {
		made = primary
	}
	if made.After(now) || sig.CreationTime.After(now) || sig.CreationTime.Before(used.PublicKey.CreationTime) {
		return impossibleDate.with(minute(sig.CreationTime), k, minute(made), minute(now))
	}
	for _, s := range []*packet.Signature{sig, self, used.SelfSignature, used.SelfSignature.EmbeddedSignature} {
		if s != nil && s.SigExpired(now) {
			return expiredSignature.with(day(sig.CreationTime), k)
		}
	}
	return finding{}
}

// lifetime returns the end of a key, zero if it has none.
func lifetime(public *packet.PublicKey, self *packet.Signature) time.Time {
	if self.KeyLifetimeSecs == nil || *self.KeyLifetimeSecs == 0 {
		return time.Time{}
	}
	return public.CreationTime.Add(time.Duration(*self.KeyLifetimeSecs) * time.Second)
}

func earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

func day(t time.Time) string { return t.UTC().Format("2006-01-02") }

func minute(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 UTC") }
