package trust

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/armor"
	"github.com/ProtonMail/go-crypto/openpgp/packet"

	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// OpenPGP packet tags.
const (
	tagSignature    = 2
	tagSecretKey    = 5
	tagPublicKey    = 6
	tagSecretSubkey = 7
	tagMarker       = 10
	tagTrust        = 12
	tagUserID       = 13
	tagPublicSubkey = 14
)

// ring holds the keys that a registry offers for one version.
type ring struct {
	keys     []*ringKey
	problems []string // what is wrong with entries, for messages
}

// ringKey is a primary key with what belongs to it, as packets. Nothing in them counts before entity has
// checked the self-signatures.
type ringKey struct {
	fingerprint string // of the primary key, in upper-case hex; the key's identity
	owner       string // first user id, for messages
	secret      bool   // the registry publishes the private key
	parts       []part // the primary key first
	packets     int    // how many packets the parts have
	problem     string // why the key is not used
	entries     []int  // indices of the Input.Keys that have the key

	entity func() (*openpgp.Entity, error) // readEntity, once
}

// part is the primary key, a user id, a subkey or something that does not matter here, such as a photo.
type part struct {
	head       *packet.OpaquePacket
	public     *packet.PublicKey // of a primary key or subkey that can be read
	bits       int               // length of an RSA or DSA key, 0 for others
	signatures []*packet.OpaquePacket
}

// String names the key in messages.
func (k *ringKey) String() string {
	if k.owner == "" {
		return k.fingerprint
	}
	return k.fingerprint + " (" + k.owner + ")"
}

// readRing splits key entries into keys. An entry or a key that cannot be read is passed over; the tools stop
// at it.
func readRing(entries []SigningKey) *ring {
	r := &ring{}
	size := 0
	for i, entry := range entries {
		if size += len(entry.ASCIIArmor); size > maxKeyBytes {
			r.problem(i, fmt.Errorf("exceeds the limit of %d bytes of keys", maxKeyBytes))
			break
		}
		if err := r.readEntry(i, entry.ASCIIArmor); err != nil {
			r.problem(i, err)
		}
	}
	return r
}

func (r *ring) problem(entry int, err error) {
	r.problems = append(r.problems, fmt.Sprintf("key entry %d %s", entry+1, printable.Short(err.Error(), 200)))
}

// readEntry adds the keys of one armored block. Only the first block of an entry counts, as for the tools.
func (r *ring) readEntry(entry int, text string) error {
	body, err := dearmor(text, openpgp.PublicKeyType, openpgp.PrivateKeyType)
	if err != nil {
		return err
	}
	if _, rest, _ := strings.Cut(text, "-----END PGP"); strings.Contains(rest, "-----BEGIN PGP") {
		r.problem(entry, errors.New("has more than one armor block; terraform and tofu read only the first"))
	}
	var found []*ringKey
	for packets := packet.NewOpaqueReader(bytes.NewReader(body)); ; {
		next, err := packets.Next()
		switch {
		case err == io.EOF && len(found) == 0:
			return errors.New("has no public key")
		case err == io.EOF:
			for _, k := range found {
				r.add(k)
			}
			return nil
		case err != nil:
			return fmt.Errorf("is damaged: %w", err)
		case next.Tag == tagPublicKey || next.Tag == tagSecretKey:
			k := &ringKey{secret: next.Tag == tagSecretKey, entries: []int{entry}}
			k.entity = sync.OnceValues(k.readEntity)
			found = append(found, k)
		}
		if len(found) > maxKeys {
			return fmt.Errorf("has more than %d keys", maxKeys)
		}
		if len(found) > 0 {
			found[len(found)-1].add(next)
		}
	}
}

// dearmor returns the bytes of the first armored block in a text, which must be of one of the types.
func dearmor(text string, types ...string) ([]byte, error) {
	block, err := armor.Decode(strings.NewReader(text))
	if err != nil {
		return nil, errors.New("is not an ASCII-armored block")
	}
	if !slices.Contains(types, block.Type) {
		return nil, fmt.Errorf("is a %q", block.Type)
	}
	body, err := io.ReadAll(block.Body)
	if err != nil {
		return nil, fmt.Errorf("has damaged armor: %w", err)
	}
	return body, nil
}

// add puts a packet where it belongs in the key.
func (k *ringKey) add(p *packet.OpaquePacket) {
	if k.packets++; k.packets > maxPackets {
		k.problem = tooManyPackets
		return
	}
	switch p.Tag {
	case tagMarker, tagTrust:
	case tagSignature:
		if last := len(k.parts) - 1; k.isOwn(p) {
			k.parts[last].signatures = append(k.parts[last].signatures, p)
		} else {
			k.packets--
		}
	case tagPublicKey, tagSecretKey, tagPublicSubkey, tagSecretSubkey:
		next := part{head: p}
		// A secret key packet begins like the public one. Its secret part would cost arithmetic.
		tag := map[uint8]uint8{tagSecretKey: tagPublicKey, tagSecretSubkey: tagPublicSubkey}[p.Tag]
		parsed, _ := parse(&packet.OpaquePacket{Tag: cmp.Or(tag, p.Tag), Contents: p.Contents})
		if public, ok := parsed.(*packet.PublicKey); ok {
			var problem string
			next.public = public
			next.bits, problem = strength(public)
			k.problem = cmp.Or(k.problem, problem)
			if len(k.parts) == 0 {
				k.fingerprint = fmt.Sprintf("%X", public.Fingerprint)
			}
		}
		k.parts = append(k.parts, next)
	default:
		if p.Tag == tagUserID && k.owner == "" {
			k.owner = printable.Short(string(p.Contents), 100)
		}
		k.parts = append(k.parts, part{head: p})
	}
}

// isOwn reports whether the key itself made a signature. Certifications by others are ignored: they prove nothing here,
// and some good keys have hundreds.
func (k *ringKey) isOwn(p *packet.OpaquePacket) bool {
	parsed, err := parse(p)
	signature, ok := parsed.(*packet.Signature)
	if err != nil || !ok || k.parts[0].public == nil {
		return true // go-crypto judges it
	}
	isCertification := signature.SigType >= packet.SigTypeGenericCert && signature.SigType <= packet.SigTypePositiveCert
	return !isCertification || signature.CheckKeyIdOrFingerprint(k.parts[0].public)
}

// add adds a key. Copies of one key become one: the newest self-signature of them counts, and a revocation in
// any of them.
func (r *ring) add(k *ringKey) {
	known := r.find(k.fingerprint)
	switch {
	case k.fingerprint == "":
		r.problem(k.entries[0], errors.New("has a key of an unsupported type"))
	case known == nil && len(r.keys) == maxKeys:
		r.problem(k.entries[0], fmt.Errorf("exceeds the limit of %d keys", maxKeys))
	case known == nil:
		r.keys = append(r.keys, k)
	case known.secret || k.secret:
		known.secret = true
	case !bytes.Equal(known.parts[0].head.Contents, k.parts[0].head.Contents):
		known.problem = "two different keys have this fingerprint"
	default:
		known.merge(k)
	}
}

// find returns the key with a fingerprint, or nil.
func (r *ring) find(fingerprint string) *ringKey {
	return xslices.Find(r.keys, func(k *ringKey) bool { return k.fingerprint == fingerprint })
}

// public returns the part that is the primary key or subkey with an id, nil if the key has none.
func (k *ringKey) public(id uint64) *part {
	i := slices.IndexFunc(k.parts, func(p part) bool { return p.public != nil && p.public.KeyId == id })
	if i < 0 {
		return nil
	}
	return &k.parts[i]
}

// merge adds what another copy of the key has besides.
func (k *ringKey) merge(other *ringKey) {
	k.entries, k.problem = append(k.entries, other.entries...), cmp.Or(k.problem, other.problem)
	for _, theirs := range other.parts {
		i := slices.IndexFunc(k.parts, func(p part) bool { return same(p.head, theirs.head) })
		if i < 0 {
			i = len(k.parts)
			k.parts = append(k.parts, part{head: theirs.head, public: theirs.public, bits: theirs.bits})
			k.packets++
		}
		for _, signature := range theirs.signatures {
			isKnown := func(s *packet.OpaquePacket) bool { return same(s, signature) }
			if !slices.ContainsFunc(k.parts[i].signatures, isKnown) {
				k.parts[i].signatures = append(k.parts[i].signatures, signature)
				k.packets++
			}
		}
	}
	if k.packets > maxPackets {
		k.problem = tooManyPackets
	}
}

func same(a, b *packet.OpaquePacket) bool {
	return a.Tag == b.Tag && bytes.Equal(a.Contents, b.Contents)
}

// readEntity has go-crypto check the key's self-signatures. Of the user ids only the one that decides about
// expiry and flags is left: go-crypto chooses it out of a map, and where two are equal the outcome would differ
// from run to run.
func (k *ringKey) readEntity() (*openpgp.Entity, error) {
	var body bytes.Buffer
	for _, p := range k.parts {
		if p.public == nil && p.head.Tag != tagUserID {
			continue
		}
		for _, next := range append([]*packet.OpaquePacket{p.head}, p.signatures...) {
			if err := next.Serialize(&body); err != nil {
				return nil, err
			}
		}
	}
	var entity *openpgp.Entity
	err := guard(func() (err error) {
		entity, err = openpgp.ReadEntity(packet.NewReader(&body))
		return err
	})
	if err != nil || entity.PrimaryKey.Version == 6 {
		return entity, err
	}
	var ids []*openpgp.Identity
	for _, id := range entity.Identities {
		if id.SelfSignature != nil { // else it is revoked and was never certified
			ids = append(ids, id)
		}
	}
	if len(ids) == 0 {
		return nil, errors.New("no user id is certified")
	}
	unmarked := func(id *openpgp.Identity) int {
		if id.SelfSignature.IsPrimaryId != nil && *id.SelfSignature.IsPrimaryId {
			return 0
		}
		return 1
	}
	first := slices.MinFunc(ids, func(a, b *openpgp.Identity) int {
		return cmp.Or(len(a.Revocations)-len(b.Revocations), unmarked(a)-unmarked(b),
			b.SelfSignature.CreationTime.Compare(a.SelfSignature.CreationTime), strings.Compare(a.Name, b.Name))
	})
	entity.Identities = map[string]*openpgp.Identity{first.Name: first}
	return entity, nil
}
