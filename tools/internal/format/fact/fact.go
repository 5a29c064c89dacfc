// Package fact defines what is recorded in MODULE.bazel.lock, and the request and response through which the Bazel
// extension asks for it.
//
// A fact is an answer that somebody outside gave, or what was verified about it. Keys are flat and name the smallest
// unit, because Bazel merges lockfiles by top-level key. Facts come back from a file that people edit and merge, so
// each is checked when it is read.
//
//	resolve/<host>/<ns>/<type>/<constraint or latest>   {"version": "3.1.3"}
//	package/<host>/<ns>/<type>/<version>/<os>_<arch>    see Package
//	verified/<host>/<ns>/<type>/<version>               see Verified
//	signer/<host>/<ns>/<type>                           see Signer
//	hash/<host>/<ns>/<type>/<version>                   {"linux_amd64": "h1:…"}, for dependency locks
//	tool/<name>/<version>/<os>_<arch>                   see ToolPackage
//	resolve/tool/<name>/<constraint>                    {"version": "1.9.5"}
//	retry/<host>/<ns>/<type>/<version, constraint or latest>   written by the extension where an answer is missing
//	retry/tool/<name>/<version or constraint>           the same for a tool
package fact

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/url"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/printable"
)

// Facts are recorded answers by key. A nil value stands for a fact that is to be deleted.
type Facts map[string]json.RawMessage

// Package is the value of a package/ fact: where the zip of one platform is and what it hashes to, or that there is
// none. It has one of these forms:
//
//	{"download_url": "https://…", "filename": "…", "sha256": "…"}, with "ephemeral": true if a secret part is left out
//	{"ephemeral": true, "filename": "…", "sha256": "…"}, if the URL came through a user's host block
//	{"mirror": "<path below the root of a filesystem mirror>", "sha256": "…"}
//	{"unavailable": true}
type Package struct {
	DownloadURL string `json:"download_url,omitempty"` // without query and user information
	Filename    string `json:"filename,omitempty"`
	SHA256      string `json:"sha256,omitempty"` // lower-case hex
	Ephemeral   bool   `json:"ephemeral,omitempty"`
	Mirror      string `json:"mirror,omitempty"`
	Unavailable bool   `json:"unavailable,omitempty"`
}

// Tier says what stands behind the hashes of a version.
type Tier string

// The tiers, from the most to the least.
const (
	Official     Tier = "official"  // signed by the built-in key of the namespace
	Partner      Tier = "partner"   // signed by a key that HashiCorp's partner key vouches for
	Community    Tier = "community" // signed by another key
	LockFile     Tier = "lock_file" // not signed; a file of provider_locks has the hashes
	Checksum     Tier = "checksum"  // a mirror's word
	UnsignedTier Tier = "unsigned"  // the registry's word
)

// Signed reports whether a version of this tier has a signer.
func (t Tier) Signed() bool { return t == Official || t == Partner || t == Community }

// Verified is the value of a verified/ fact: the hashes of a version, and who vouches for them.
type Verified struct {
	ZH     map[provider.Platform]string `json:"zh"`     // sha256 of each platform's package, lower-case hex
	Other  []string                     `json:"other"`  // hashes of the signed list's other lines, sorted
	Signer string                       `json:"signer"` // fingerprint of the primary key, upper-case hex; may be empty
	Tier   Tier                         `json:"tier"`
}

// Signer is the value of a signer/ fact: who signed the versions of a source so far. It outlives versions.
type Signer struct {
	Fingerprints []string `json:"fingerprints"` // upper-case hex, sorted; empty: nobody signed
	Tier         Tier     `json:"tier"`         // the lowest tier of the versions
}

// Selection is the value of a resolve/ fact.
type Selection struct {
	Version string `json:"version"` // canonical
}

// Selected returns the recorded version for a constraint; ok is false if there is none.
func (f Facts) Selected(a provider.Address, c provider.Constraint) (v provider.Version, ok bool, err error) {
	return f.selected(ResolveKey(a, c), c)
}

func (f Facts) selected(key string, c provider.Constraint) (v provider.Version, ok bool, err error) {
	var s Selection
	if ok, err = f.read(key, &s); !ok || err != nil {
		return v, false, err
	}
	switch v, err = provider.ParseVersion(s.Version); {
	case err != nil:
	case v.String() != s.Version: // other keys have the canonical form
		err = fmt.Errorf("version %q must be written as %q", s.Version, v)
	case !c.Allows(v):
		err = fmt.Errorf("the constraint does not admit version %s", v)
	}
	return v, err == nil, malformed(key, err)
}

// Package returns the recorded package; ok is false if there is none.
func (f Facts) Package(a provider.Address, v provider.Version, p provider.Platform) (pkg Package, ok bool, err error) {
	key := PackageKey(a, v, p)
	if ok, err = f.read(key, &pkg); !ok || err != nil {
		return Package{}, false, err
	}
	err = malformed(key, pkg.check())
	return pkg, err == nil, err
}

func (p Package) check() error {
	switch {
	case p.Unavailable && p != Package{Unavailable: true}:
		return errors.New(`"unavailable" excludes every other field`)
	case p.Unavailable:
		return nil
	case !provider.IsSHA256(p.SHA256):
		return fmt.Errorf("sha256 is %s, not 64 lower-case hex digits", printable.Quote(p.SHA256, 80))
	case p.LacksURL() && p.Mirror == "":
		return nil
	case p.Mirror != "":
		alone := p == Package{Mirror: p.Mirror, SHA256: p.SHA256}
		if !alone || !fs.ValidPath(p.Mirror) || strings.Contains(p.Mirror, `\`) {
			return errors.New("mirror is not a path below the root of a filesystem mirror, or is combined with fields other than sha256")
		}
		return nil
	}
	u, err := url.Parse(p.DownloadURL)
	if err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Host == "" ||
		u.User != nil || u.RawQuery != "" || u.Fragment != "" {
		return errors.New("download_url is not an HTTP(S) URL without user, query and fragment")
	}
	return nil
}

// Verified returns what was verified about a version, nil if nothing was.
func (f Facts) Verified(a provider.Address, v provider.Version) (*Verified, error) {
	var fact Verified
	key := VerifiedKey(a, v)
	if ok, err := f.read(key, &fact); !ok || err != nil {
		return nil, err
	}
	for _, hash := range slices.Concat(slices.Collect(maps.Values(fact.ZH)), fact.Other) {
		if !provider.IsSHA256(hash) {
			return nil, malformed(key, fmt.Errorf("%s is not 64 lower-case hex digits", printable.Quote(hash, 80)))
		}
	}
	if fact.Tier.Signed() != (fact.Signer != "") {
		return nil, malformed(key, fmt.Errorf("signer %q is inconsistent with tier %q", fact.Signer, fact.Tier))
	}
	return &fact, nil
}

// HasArchive reports whether a checksum is recorded for a version of a provider, on any platform.
func (f Facts) HasArchive(source, version, sha256 string) bool {
	var verified Verified
	_, err := f.read(VerifiedKeyOf(source, version), &verified)
	if err == nil && slices.Contains(slices.Collect(maps.Values(verified.ZH)), sha256) {
		return true
	}
	prefix := PackageKeyOf(source, version, "")
	for key := range f {
		if strings.HasPrefix(key, prefix) && f.checksumOf(key) == sha256 {
			return true
		}
	}
	return false
}

// checksumOf returns the SHA-256 in the fact of a package, or "".
func (f Facts) checksumOf(key string) string {
	var pkg struct{ SHA256 string }
	_ = json.Unmarshal(f[key], &pkg) // a malformed fact records nothing
	return pkg.SHA256
}

// FormerVersions returns the recorded versions of a source that are not in use any more. inUse is asked with the key of
// the resolve/ fact for a version that was selected for a constraint, and with an empty key for one that was verified.
func (f Facts) FormerVersions(a provider.Address, inUse func(key string, v provider.Version) bool) []provider.Version {
	var former []provider.Version
	add := func(key, version string) {
		if v, err := provider.ParseVersion(version); err == nil && !inUse(key, v) {
			former = append(former, v)
		}
	}
	for key, raw := range f {
		var selected Selection
		if strings.HasPrefix(key, selectionPrefixes[OfProvider]+a.String()+"/") && json.Unmarshal(raw, &selected) == nil {
			add(key, selected.Version)
		}
	}
	for key, raw := range f {
		if version, ok := strings.CutPrefix(key, VerifiedKeyOf(a.String(), "")); ok && raw != nil {
			add("", version)
		}
	}
	return former
}

// Signer returns who signed a source so far, nil if that is not recorded. Without a signer/ fact, the signers of the
// source's verified/ facts count: deleting the one line must not mean that the next signer is trusted.
func (f Facts) Signer(a provider.Address) (*Signer, error) {
	var fact Signer
	if ok, err := f.read(SignerKey(a), &fact); ok || err != nil {
		return &fact, err
	}
	var keys []string
	prefix := VerifiedKeyOf(a.String(), "")
	for key := range f {
		if strings.HasPrefix(key, prefix) {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	var found *Signer
	for _, key := range keys {
		var v Verified
		if json.Unmarshal(f[key], &v) == nil && v.Signer != "" {
			found = found.With(v.Signer, v.Tier)
		}
	}
	return found, nil
}

// With returns the signers with one more; s may be nil.
func (s *Signer) With(fingerprint string, tier Tier) *Signer {
	if s == nil || len(s.Fingerprints) == 0 {
		return &Signer{Fingerprints: []string{fingerprint}, Tier: tier}
	}
	all := append(slices.Clone(s.Fingerprints), fingerprint)
	slices.Sort(all)
	order := []Tier{Community, Partner, Official}
	lowest := max(0, min(slices.Index(order, s.Tier), slices.Index(order, tier))) // an edited fact may have any tier
	return &Signer{Fingerprints: slices.Compact(all), Tier: order[lowest]}
}

// Hashes returns the recorded h1: hashes of a version by platform.
func (f Facts) Hashes(a provider.Address, v provider.Version) (map[provider.Platform]string, error) {
	hashes := map[provider.Platform]string{}
	_, err := f.read(HashKey(a, v), &hashes)
	return hashes, err
}

// read decodes a fact; ok is false if there is none.
func (f Facts) read(key string, into any) (ok bool, err error) {
	raw, ok := f[key]
	if !ok || raw == nil {
		return false, nil
	}
	return true, malformed(key, strictUnmarshal(raw, into))
}

// RecordCommand makes Bazel record the facts. `bazel mod deps` would also evaluate, and download for, the extensions of all other modules.
func RecordCommand() string { return "bazel build " + hub.Label("manifest.json") }

// malformed makes the error for a recorded fact that cannot be used, nil for nil.
func malformed(key string, err error) error {
	if err == nil {
		return nil
	}
	return Errorf(BadResponse, "the entry %q in MODULE.bazel.lock is malformed: %w\n"+
		"Restore that line from version control. Or remove it and run `%s`, which records what the source offers now",
		key, err, RecordCommand())
}

// Set records a value.
func (f Facts) Set(key string, value any) { f[key] = Encode(value) }

// LockedVersions returns the versions of a provider or registry module that have a package. They may repeat.
func (f Facts) LockedVersions(source string) (versions []string) {
	for key := range f {
		if about := ParseKey(key); about.Source == source && about.Topic == PackageTopic {
			versions = append(versions, about.Version)
		}
	}
	return versions
}
