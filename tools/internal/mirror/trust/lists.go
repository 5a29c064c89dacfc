package trust

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
)

// List is a SHA256SUMS with its signature and keys, as the download responses of some platforms name them.
type List struct {
	Platforms       []provider.Platform
	Keys            []SigningKey
	Sums, Signature Document
}

// Mentions reports whether the list has a file named after a version and platform. It verifies nothing.
func (l List) Mentions(v provider.Version, platform provider.Platform) bool {
	if len(l.Sums.Bytes) > maxSums {
		return false
	}
	return len(readSums(l.Sums.Bytes, "", v).byPlatform(v)[platform]) > 0
}

// readLists reads all lists of the version as one. verified has the signer of the first list, if that is signed.
func (d *decision) readLists(ctx context.Context, verified *fact.Verified) (*sums, *Refusal) {
	all, refusal := d.readList(d.Sums.Bytes)
	if refusal != nil {
		return nil, refusal
	}
	isWanted := func(platform provider.Platform) bool { return d.Packages[platform] != "" }
	for _, list := range d.OtherLists {
		next, refusal := d.readOtherList(ctx, list, verified)
		switch {
		case refusal == nil:
			all.add(next, list.Platforms, isWanted)
		case ctx.Err() != nil, slices.ContainsFunc(list.Platforms, isWanted):
			return nil, refusal
		} // a defect in the list of a platform that nobody uses only leaves its hashes out
	}
	return all, nil
}

// readOtherList reads a further list, which must have the signer of the first one. Beside a signed list, an unsigned one
// counts as empty, so only its own platforms fail.
func (d *decision) readOtherList(ctx context.Context, list List, first *fact.Verified) (*sums, *Refusal) {
	if size := len(list.Sums.Bytes); size > maxSums {
		return nil, d.refuse(longList, size, maxSums)
	}
	other := &decision{Input: d.Input, anchors: d.anchors}
	other.Keys, other.Sums, other.Signature = list.Keys, list.Sums, list.Signature
	isSigned := other.whyUnsigned() == ""
	if list.Sums.Missing || first.Tier.Signed() && !isSigned {
		return &sums{}, nil
	}
	if first.Tier.Signed() {
		var found fact.Verified
		if refusal := other.verifySignature(ctx, &found); refusal != nil {
			return nil, refusal
		}
		if found.Signer != first.Signer {
			return nil, d.refuse(severalSigners, list.Platforms[0], found.Signer, first.Signer)
		}
	}
	return d.readList(list.Sums.Bytes)
}

// readList finds the packages in one list: by their usual names, and with the exception "filename" by any name that has
// the version and platform.
func (d *decision) readList(document []byte) (*sums, *Refusal) {
	usual := stemPrefix + d.Source.Type
	list := readSums(document, usual, d.Version)
	isOfficial := d.publisherOf(d.Source) != nil
	isExcepted := !isOfficial && d.allows(reasonFilename)
	if len(list.packages) == 0 && !isOfficial {
		if stem := list.onlyStem(); stem != "" && (isExcepted || strings.EqualFold(stem, usual)) {
			list = readSums(document, stem, d.Version)
		}
	}
	candidates := list.byPlatform(d.Version)
	if isExcepted {
		d.adoptFiles(list, candidates)
	}
	switch {
	case len(list.packages) > 0:
		return list, nil
	case isOfficial, isExcepted, len(candidates) == 0:
		return nil, d.refuse(otherRelease, fileName(d.Source.Type, d.Version, "*"), list.files())
	}
	return nil, d.refuse(otherName, fileName(d.Source.Type, d.Version, "*"), list.files()) // may be another provider of the signer
}

// adoptFiles gives platforms without a package one of the files that are named after them: the one that the registry serves
// or that is recorded, or else, in a list without usual names, the first zip file.
func (d *decision) adoptFiles(list *sums, candidates map[provider.Platform][]string) {
	hasUsualNames := len(list.packages) > 0
	isZip := func(hash string) bool { return strings.HasSuffix(strings.ToLower(list.names[hash]), ".zip") }
	for platform, hashes := range candidates {
		known := d.Packages[platform]
		if d.Recorded != nil {
			known = cmp.Or(known, d.Recorded.ZH[platform])
		}
		i := slices.Index(hashes, known)
		if i < 0 && !hasUsualNames {
			i = slices.IndexFunc(hashes, isZip)
		}
		if i >= 0 && list.packages[platform] == "" {
			list.packages[platform] = hashes[i]
			list.other = slices.DeleteFunc(list.other, func(hash string) bool { return hash == hashes[i] })
		}
	}
}

// add merges a list that the responses of some platforms name. It alone decides about those platforms. Of other platforms,
// it supplies the hashes of those that are neither known nor wanted.
func (s *sums) add(list *sums, own []provider.Platform, isWanted func(provider.Platform) bool) {
	for _, platform := range own {
		delete(s.packages, platform)
	}
	for platform, hash := range list.packages {
		isOpen := s.packages[platform] == "" && !isWanted(platform)
		if isOpen || slices.Contains(own, platform) {
			s.packages[platform] = hash
		}
	}
	maps.Copy(s.names, list.names)
	packages := slices.Collect(maps.Values(s.packages))
	s.other = []string{}
	for _, hash := range slices.Sorted(maps.Keys(s.names)) {
		if !slices.Contains(packages, hash) {
			s.other = append(s.other, hash)
		}
	}
}
