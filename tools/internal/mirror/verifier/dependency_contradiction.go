package verifier

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/resolve"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Rule: an entry contradicts a release if the package of a configured platform matches none of its checksums, and those checksums are not
// simply for other platforms. An entry that is to be rewritten also contradicts it if the rewrite would delete an unknown zh: hash.
//
// There are two exceptions for h1: hashes. In an untracked file they are only a cache. In an entry that is not rewritten, they are normally
// left to init, which saves a download.
//
// Each platform is judged alone, as init does. That some other checksum matches proves nothing: the publisher may have replaced only the
// Linux package, and all versions of a real provider share the zh: hash of their manifest file.

// contradiction says how a file's entry contradicts a release, or returns "". It adds the h1: hashes that it computes to hashed. isExcepted
// says that the exception "changed" names the release.
func (h hasher) contradiction(
	ctx context.Context, release *resolve.Release, d *dependencyLock, hashed map[provider.Platform]provider.Hash, isExcepted bool,
) (string, error) {
	if !h.onlyCompares(d, release) {
		return h.contradictionOfRewrite(ctx, release, d, hashed)
	}
	old := d.find(release)
	if len(unlistedZips(old, release)) > 0 { // init ignores a surplus checksum, if another one matches
		unmatched, err := h.unmatchedPlatforms(ctx, release, d, hashed)
		if err != nil || len(unmatched) == 0 {
			return "", err
		}
		return noChecksumMatches(old, unmatched), nil
	}
	if isExcepted { // the exception asks for the comparison that a rewrite would make
		return h.contradictionOfRewrite(ctx, release, d, hashed)
	}
	// Comparing the h1: hashes would take a download, so that is left to init.
	if len(ofScheme(old, provider.SchemeZip)) == 0 && len(ofScheme(old, provider.SchemeDir)) > 0 {
		h.report.OnlyH1 = append(h.report.OnlyH1, FileEntry{d.path, release.Source.String()})
	}
	return "", nil
}

// contradictionOfRewrite is contradiction for an entry whose checksums the run may replace. It cannot leave the h1: hashes to init, because
// init would see only the new ones.
func (h hasher) contradictionOfRewrite(
	ctx context.Context, release *resolve.Release, d *dependencyLock, hashed map[provider.Platform]provider.Hash,
) (string, error) {
	old := d.find(release)
	for _, hash := range unlistedZips(old, release) {
		if !h.wasRecorded(release, hash.Value) { // a rewrite would delete this hash
			return fmt.Sprintf("%s lists %s, which is not among the verified checksums", old.Position, hash), nil
		}
	}
	unpacked := ofScheme(old, provider.SchemeDir)
	if len(unpacked) == 0 {
		return "", nil
	}
	if h.job.UntrackedLocks[fsutil.Canonical(d.path)] { // its h1: hashes are only a cache
		return "", nil
	}
	unmatched, err := h.unmatchedPlatforms(ctx, release, d, hashed)
	if err != nil || len(unmatched) == 0 {
		return "", err
	}
	// A missing checksum is no contradiction if all h1: hashes are genuine. For example, a file from a Mac has none for Linux yet.
	if isExplained, err := h.explainsAll(ctx, release, unpacked, hashed); err != nil || isExplained {
		return "", err
	}
	return noChecksumMatches(old, unmatched), nil
}

// wasRecorded reports whether a zh: hash is one that the lock file has had for this version. It then belongs to the version's former
// content, or to a platform that has been removed. After such a change, the .terraform.lock.hcl files still have the hash.
func (h hasher) wasRecorded(release *resolve.Release, hash string) bool {
	committed, _ := h.known.committed.Verified(release.Source, release.Version)
	for platform, sum := range cmp.Or(committed, &fact.Verified{}).ZH {
		if sum == hash && release.Verdict.Verified.ZH[platform] == "" && !slices.Contains(h.job.Request.Platforms, platform) {
			return true
		}
	}
	before, err := h.known.binding.Verified(release.Source, release.Version)
	return err == nil && before != nil && isListed(before, hash)
}

// unlistedZips returns the zh: hashes of an entry that are not among the verified checksums of a release.
func unlistedZips(entry lockfile.Locked, release *resolve.Release) []provider.Hash {
	return slices.DeleteFunc(ofScheme(entry, provider.SchemeZip), func(hash provider.Hash) bool {
		return isListed(release.Verdict.Verified, hash.Value)
	})
}

func noChecksumMatches(entry lockfile.Locked, platforms []string) string {
	return fmt.Sprintf("no checksum in %s matches the package for %s", entry.Position, strings.Join(platforms, " or "))
}

// unmatchedPlatforms returns the configured platforms whose package matches no checksum of a file's entry.
func (h hasher) unmatchedPlatforms(
	ctx context.Context, release *resolve.Release, d *dependencyLock, hashed map[provider.Platform]provider.Hash,
) (unmatched []string, err error) {
	old := d.find(release)
	var lacking []provider.Platform
	for platform, sum := range release.SHA256() {
		if !slices.Contains(old.Hashes, provider.ZipHash(sum)) {
			lacking = append(lacking, platform)
		}
	}
	if len(ofScheme(old, provider.SchemeDir)) == 0 {
		for _, platform := range lacking {
			unmatched = append(unmatched, platform.String())
		}
		return slices.Sorted(slices.Values(unmatched)), nil
	}
	// Before a rewrite, the h1: hashes are computed from the packages. A recorded one may be the unsigned claim of OpenTofu's registry,
	// which must not be the reason that a file gets the zh: hash of a package.
	h1 := map[provider.Platform]provider.Hash{}
	if h.onlyCompares(d, release) {
		if h1, err = h.recordedH1(release, []lockfile.Locked{old}); err != nil {
			return nil, err
		}
	}
	lacking = slices.DeleteFunc(lacking, func(p provider.Platform) bool { return h1[p].Compared() })
	computed, err := h.downloader.hashPackages(ctx, release, lacking)
	for platform, hash := range computed {
		hashed[platform] = hash
		if !slices.Contains(old.Hashes, hash) {
			unmatched = append(unmatched, platform.String())
		}
	}
	return slices.Sorted(slices.Values(unmatched)), err
}

// explainsAll reports whether each of the given h1: hashes belongs to a package of the release, on any platform.
func (h hasher) explainsAll(
	ctx context.Context, release *resolve.Release, hashes []provider.Hash, hashed map[provider.Platform]provider.Hash,
) (bool, error) {
	h1, err := h.recordedH1(release, nil)
	if err != nil {
		return false, err
	}
	// A recorded hash explains nothing with OpenTofu, so it is computed again. That registry may claim the former hash of a package that
	// it has replaced, even for another platform.
	if h.job.Request.Tool == provider.OpenTofu {
		maps.DeleteFunc(h1, func(_ provider.Platform, hash provider.Hash) bool { return slices.Contains(hashes, hash) })
	}
	maps.Copy(h1, hashed)
	configured, others := h.missingPlatforms(release, h1)
	for _, facts := range []fact.Facts{h.known.committed, h.known.binding} {
		recorded, _ := facts.Hashes(release.Source, release.Version)
		for platform, text := range recorded {
			if release.Verdict.Verified.ZH[platform] == "" { // an unsigned version loses the checksum of a removed platform
				h1[platform], _ = provider.ParseHash(text)
			}
		}
	}
	isUnknown := func(hash provider.Hash) bool { return !slices.Contains(slices.Collect(maps.Values(h1)), hash) }
	for _, platforms := range [][]provider.Platform{configured, others} {
		if slices.ContainsFunc(hashes, isUnknown) {
			computed, err := h.downloader.hashPackages(ctx, release, platforms)
			if err != nil {
				return false, err
			}
			maps.Copy(h1, computed)
		}
	}
	return !slices.ContainsFunc(hashes, isUnknown), nil
}

// ofScheme returns an entry's zh: hashes for SchemeZip, and its h1: hashes for SchemeDir.
func ofScheme(entry lockfile.Locked, scheme string) []provider.Hash {
	return slices.DeleteFunc(slices.Clone(entry.Hashes), func(hash provider.Hash) bool { return hash.Scheme != scheme })
}

// isListed reports whether a SHA-256 is among the verified checksums of a version.
func isListed(verified *fact.Verified, sum string) bool {
	return slices.Contains(verified.Other, sum) || slices.Contains(slices.Collect(maps.Values(verified.ZH)), sum)
}
