package verifier

import (
	"context"
	"maps"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/resolve"
)

// Rule: the entries of a release that are written anew all get the same hashes. Those are a zh: hash for each checksum in the verified
// list, and an h1: hash for each configured platform.
//
// A zh: hash is the SHA-256 of an archive, so the verified/ fact has it already. An h1: hash covers the unpacked files, and no publisher
// signs it. dependency_h1.go finds those.

// hasher compares and finds the hashes that the .terraform.lock.hcl files have for a release.
type hasher struct {
	job        Job
	known      factSets
	downloader downloader
	facts      fact.Facts // the Facts of the findings, to which the hasher adds the hash/ facts
	report     *Report

	contradictedByH1 map[string]bool // see leaveContradicted
}

// update gives the hashes of a release to the files that use it, except those whose checksums contradict it.
func (h hasher) update(ctx context.Context, found findings, release *resolve.Release, users []*dependencyLock) error {
	rewritten, hashed, err := h.admit(ctx, found, release, users)
	if err != nil {
		return err
	}
	if len(rewritten) > 0 {
		return h.setHashes(ctx, release, rewritten)
	}
	if err := h.checkAdded(ctx, release); err != nil {
		return err
	}
	return h.recordCompared(release, hashed)
}

// setHashes gives the hashes of a release to the files whose entries are rewritten.
func (h hasher) setHashes(ctx context.Context, release *resolve.Release, rewritten []*dependencyLock) error {
	hashes, err := h.hashes(ctx, release, rewritten)
	if err != nil {
		return err
	}
	for _, d := range rewritten {
		d.set(release, hashes)
	}
	if key := fact.HashKey(release.Source, release.Version); h.known.workingTree[key] == nil && h.isLastUse(release) {
		delete(h.facts, key)
	}
	return nil
}

// isLastUse reports whether no later run will need the h1: hashes of a release. That is so if an upgrade or an exclusion moves all files to
// the release at once, and nothing will compare their h1: hashes. A hash/ fact would then only make each check of that change download the
// packages again.
func (h hasher) isLastUse(release *resolve.Release) bool {
	source := release.Source.String()
	movesAllFiles := h.job.Decisions.LeavesLockFiles(source) || h.job.Decisions.IsReplacement(source, release.Version.String())
	return h.job.OnlyFollowsPins && h.job.Request.Tool != provider.OpenTofu && release.Verdict.Verified.Tier.Signed() && movesAllFiles
}

// hashes returns the zh: and h1: hashes that the files are to have for a release.
func (h hasher) hashes(
	ctx context.Context, release *resolve.Release, users []*dependencyLock,
) ([]provider.Hash, error) {
	var hashes []provider.Hash
	verified := release.Verdict.Verified
	for _, hash := range slices.Concat(slices.Collect(maps.Values(verified.ZH)), verified.Other) {
		hashes = append(hashes, provider.ZipHash(hash))
	}
	locked := entriesWithH1(release, users)
	allFilesAgree := len(locked) == len(users) && filesAgree(release, locked)
	switch {
	case allFilesAgree && h.trustsFiles():
		hashes = append(hashes, locked[0].Hashes...)
	case h.job.Mode != Write && h.isNew(release, users): // the difference will show only the version, so nothing is downloaded
	default:
		h1, err := h.h1Hashes(ctx, release, locked)
		if err != nil {
			return nil, err
		}
		hashes = slices.AppendSeq(hashes, maps.Values(h1))
	}
	slices.SortFunc(hashes, func(a, b provider.Hash) int { return strings.Compare(a.String(), b.String()) })
	return slices.Compact(hashes), nil
}

// isNew reports whether a release has no hash/ fact, and no entry in any of the files. There is then no h1: hash to compare.
func (h hasher) isNew(release *resolve.Release, users []*dependencyLock) bool {
	has := func(d *dependencyLock) bool { return d.find(release).Version == release.Version }
	return h.known.workingTree[fact.HashKey(release.Source, release.Version)] == nil && !slices.ContainsFunc(users, has)
}

// trustsFiles reports whether the h1: hashes in the files are trusted. They are if the run has no hash/ fact to compare them with, because
// Bazel records no facts. CheckFull never trusts them.
func (h hasher) trustsFiles() bool { return !h.known.hasFacts && h.job.Mode != CheckFull }

// entriesWithH1 returns the files' entries for a release, reduced to their h1: hashes. It omits superseded entries, and those without any.
func entriesWithH1(release *resolve.Release, users []*dependencyLock) (locked []lockfile.Locked) {
	for _, d := range users {
		old := d.find(release)
		if old.Hashes = ofScheme(old, provider.SchemeDir); len(old.Hashes) > 0 && !slices.Contains(d.superseded, release) {
			locked = append(locked, old)
		}
	}
	return locked
}

// filesAgree reports whether all files have the same h1: hashes, at least one for each package.
func filesAgree(release *resolve.Release, locked []lockfile.Locked) bool {
	return !slices.ContainsFunc(locked, func(old lockfile.Locked) bool {
		return len(old.Hashes) < len(release.SHA256()) || !slices.Equal(old.Hashes, locked[0].Hashes)
	})
}
