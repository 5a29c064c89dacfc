package verifier

import (
	"context"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/resolve"
)

// Rule: an h1: hash is computed once, from a package that matches its verified checksum, and is then recorded in a hash/ fact. A binding
// hash/ fact is trusted as long as the package's checksum stays the same and no file disagrees. CheckFull trusts none.
//
// The exception is OpenTofu, whose registry lists h1: hashes. Those save the download, but they are unsigned. So if one disagrees with a
// fact or a file, the package decides.
//
// For example, the first run downloads widget 1.0.0 for each platform. A later run gives a new directory the same hashes without a
// download.

// h1Hashes returns the h1: hashes of a release by platform, and records them. locked has the h1: hashes of the files' entries.
func (h hasher) h1Hashes(
	ctx context.Context, release *resolve.Release, locked []lockfile.Locked,
) (map[provider.Platform]provider.Hash, error) {
	h1, err := h.knownH1(ctx, release, withoutSubsets(locked))
	if err != nil {
		return nil, err
	}
	missing, others := h.missingPlatforms(release, h1)
	// With OpenTofu, a known hash may be its registry's claim, which must not replace a hash that init has computed.
	if h.job.Request.Tool == provider.OpenTofu {
		others = slices.AppendSeq(others, maps.Keys(h1))
	}
	computed, err := h.downloader.hashPackages(ctx, release, missing)
	if err != nil {
		return nil, err
	}
	maps.Copy(h1, computed)
	if h.job.Mode == Write || !h.known.hasFacts {
		if err := h.checkForeignHashes(ctx, release, locked, h1, others); err != nil {
			return nil, err
		}
	}
	h.recordH1(release, h1)
	return h1, nil
}

// withoutSubsets drops the entries that have only some of another entry's hashes. init writes such entries, and they contradict nothing.
func withoutSubsets(locked []lockfile.Locked) []lockfile.Locked {
	covers := func(whole, part lockfile.Locked) bool {
		return !slices.ContainsFunc(part.Hashes, func(hash provider.Hash) bool { return !slices.Contains(whole.Hashes, hash) })
	}
	return slices.DeleteFunc(slices.Clone(locked), func(old lockfile.Locked) bool {
		return slices.ContainsFunc(locked, func(other lockfile.Locked) bool { return covers(other, old) && !covers(old, other) })
	})
}

// knownH1 returns the h1: hashes that need no download.
func (h hasher) knownH1(
	ctx context.Context, release *resolve.Release, locked []lockfile.Locked,
) (map[provider.Platform]provider.Hash, error) {
	h1, err := h.recordedH1(release, locked)
	if err != nil || h.job.Request.Tool != provider.OpenTofu {
		return h1, err
	}
	// A run that did not ask the registry has recorded only the configured platforms, so a check must not require the others.
	recorded, _ := h.known.workingTree.Hashes(release.Source, release.Version)
	for platform, hash := range h.registryH1(ctx, release) {
		if recorded[platform] != "" && recorded[platform] != hash.String() { // either may be wrong, so the package decides
			delete(h1, platform)
			continue
		}
		_, isConfigured := release.Packages[platform]
		if isConfigured || recorded[platform] != "" || len(recorded) == 0 || h.job.Mode == Write {
			h1[platform] = hash
		}
	}
	return h1, nil
}

// recordedH1 returns the h1: hashes in the binding facts that still belong to the release's packages. It omits a hash that one of the given
// entries lacks, because someone may have edited either the fact or the file.
func (h hasher) recordedH1(
	release *resolve.Release, locked []lockfile.Locked,
) (map[provider.Platform]provider.Hash, error) {
	hashes := map[provider.Platform]provider.Hash{}
	before, _ := h.known.binding.Verified(release.Source, release.Version)
	if h.job.Mode == CheckFull || before == nil {
		return hashes, nil
	}
	texts, err := h.known.binding.Hashes(release.Source, release.Version)
	if err != nil {
		return nil, err
	}
	for platform, text := range texts {
		if before.ZH[platform] != release.Verdict.Verified.ZH[platform] {
			continue
		}
		hash, err := provider.ParseHash(text)
		if err != nil {
			return nil, fact.Errorf(fact.BadResponse, "the entry %q in MODULE.bazel.lock is malformed: %w",
				fact.HashKey(release.Source, release.Version), err)
		}
		lacks := func(old lockfile.Locked) bool { return !slices.Contains(old.Hashes, hash) }
		if !slices.ContainsFunc(locked, lacks) {
			hashes[platform] = hash
		}
	}
	return hashes, nil
}

// registryH1 returns the h1: hashes that the registry lists, for each platform whose zh: hash there matches the signed list. One answer of
// the registry has the hashes of all platforms.
func (h hasher) registryH1(ctx context.Context, release *resolve.Release) map[provider.Platform]provider.Hash {
	answers := slices.Collect(maps.Values(release.Answers))
	platforms := slices.Collect(maps.Keys(release.SHA256()))
	hasRecord := h.known.binding[fact.HashKey(release.Source, release.Version)] != nil
	if len(answers) == 0 && len(platforms) > 0 && !hasRecord && release.Verdict.Verified.Tier.Signed() {
		if answer, err := h.job.Source.LockedPackage(ctx, release.Source, release.Version, platforms[0]); err == nil {
			answers = append(answers, answer)
		}
	}
	found := map[provider.Platform]provider.Hash{}
	for _, answer := range answers {
		for platform, hashes := range answer.Hashes {
			isRight := slices.Contains(hashes, provider.ZipHash(release.Verdict.Verified.ZH[platform]))
			isOther := func(hash provider.Hash) bool { return hash.Scheme != provider.SchemeDir }
			if unpacked := slices.DeleteFunc(slices.Clone(hashes), isOther); isRight && len(unpacked) == 1 {
				found[platform] = unpacked[0]
			}
		}
	}
	return found
}

// missingPlatforms returns the platforms without a known h1: hash, in two lists. missing has those that need one, because they are
// configured, or because the working tree records a hash for them that a check must confirm. others has the rest.
func (h hasher) missingPlatforms(
	release *resolve.Release, h1 map[provider.Platform]provider.Hash,
) (missing, others []provider.Platform) {
	recorded, _ := h.known.workingTree.Hashes(release.Source, release.Version)
	for platform := range release.Verdict.Verified.ZH {
		_, isConfigured := release.Packages[platform]
		switch {
		case h1[platform] != provider.Hash{}, release.Packages[platform].Unavailable:
		case isConfigured || recorded[platform] != "":
			missing = append(missing, platform)
		default:
			others = append(others, platform)
		}
	}
	return missing, others
}

// checkForeignHashes computes the h1: hashes of the other platforms if a file has a hash that is not known. If someone has locked a
// platform that is not configured, its hash is added to h1, and so stays in the files. A hash that matches no package is removed with a
// warning.
func (h hasher) checkForeignHashes(
	ctx context.Context, release *resolve.Release, locked []lockfile.Locked, h1 map[provider.Platform]provider.Hash,
	others []provider.Platform,
) error {
	isUnknown := func(hash provider.Hash) bool { return !slices.Contains(slices.Collect(maps.Values(h1)), hash) }
	hasUnknown := func(old lockfile.Locked) bool { return slices.ContainsFunc(old.Hashes, isUnknown) }
	if !slices.ContainsFunc(locked, hasUnknown) {
		return nil
	}
	computed, err := h.downloader.hashPackages(ctx, release, others)
	if err != nil {
		return err
	}
	for platform, hash := range computed {
		has := func(old lockfile.Locked) bool { return slices.Contains(old.Hashes, hash) }
		if _, wasKnown := h1[platform]; wasKnown || slices.ContainsFunc(locked, has) {
			h1[platform] = hash
		}
	}
	for _, old := range locked {
		for _, hash := range old.Hashes {
			if h.job.Mode == Write && isUnknown(hash) {
				h.report.warn("%s: removed %s, which matches no package of %s", old.Position, hash, release)
			}
		}
	}
	return nil
}

// checkAdded verifies the h1: hashes that the working tree has added since the base, for a release that no file of this run needs. The run
// that upgraded a committed file has recorded them, and that file is up to date now. They must be verified nevertheless, because they are
// trusted once they are merged.
func (h hasher) checkAdded(ctx context.Context, release *resolve.Release) error {
	key := fact.HashKey(release.Source, release.Version)
	if h.known.workingTree[key] == nil {
		delete(h.facts, key) // the base may have this fact, but nothing needs it
		return nil
	}
	recorded, err := h.known.workingTree.Hashes(release.Source, release.Version)
	if h.job.Base == "" || err != nil || fact.Same(h.known.workingTree[key], h.facts[key]) {
		return nil // a malformed fact is reported as a difference
	}
	h1, err := h.knownH1(ctx, release, nil)
	if err != nil {
		return err
	}
	missing, _ := h.missingPlatforms(release, h1)
	missing = slices.DeleteFunc(missing, func(p provider.Platform) bool { return recorded[p] == "" })
	computed, err := h.downloader.hashPackages(ctx, release, missing)
	if err != nil {
		return err
	}
	maps.Copy(h1, computed)
	maps.DeleteFunc(h1, func(p provider.Platform, _ provider.Hash) bool { return recorded[p] == "" })
	h.recordH1(release, h1)
	return nil
}

// recordH1 records the h1: hashes of a release as a fact.
func (h hasher) recordH1(release *resolve.Release, h1 map[provider.Platform]provider.Hash) {
	texts := map[provider.Platform]string{}
	for platform, hash := range h1 {
		texts[platform] = hash.String()
	}
	if h.known.hasFacts {
		h.facts.Set(fact.HashKey(release.Source, release.Version), texts)
	}
}

// recordCompared records the h1: hashes that were computed only for a comparison, so that the next run downloads nothing.
func (h hasher) recordCompared(release *resolve.Release, hashed map[provider.Platform]provider.Hash) error {
	if h.job.Mode != Write || len(hashed) == 0 {
		return nil
	}
	h1, err := h.recordedH1(release, nil)
	if err == nil {
		maps.Copy(h1, hashed)
		h.recordH1(release, h1)
	}
	return err
}
