package lock

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/resolve"
	"rules_tf_mirror/tools/internal/mirror/source"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// downloads is the number of packages that are fetched at once for their h1: hashes.
const downloads = 8

// hashes returns the hashes of a version for all dependency locks that have it.
//
// The zh: hashes are those of the verified list. The h1: hashes are recorded by platform, in hash/ facts. They come
// from the registry (tofu's names them), or from the package, which is downloaded once for that.
func (r *run) hashes(
	ctx context.Context, release *resolve.Release, users []*dependencyLock, dir string,
) ([]provider.Hash, error) {
	var hashes []provider.Hash
	verified := release.Verdict.Verified
	for _, hash := range slices.Concat(slices.Collect(maps.Values(verified.ZH)), verified.Other) {
		hashes = append(hashes, provider.ZipHash(hash))
	}
	locked, err := r.lockedHashes(release, users, hashes)
	if err != nil {
		return nil, err
	}
	onlyFiles := !r.hasFacts || r.Offline && r.recorded[fact.HashKey(release.Source, release.Version)] == nil
	if onlyFiles && r.Check != CompareAll && len(locked) == len(users) && filesAgree(release, locked) {
		hashes = append(hashes, locked[0].Hashes...) // the files themselves are the only memory
	} else {
		known, err := r.unpackedHashes(ctx, release, locked, dir)
		if err != nil {
			return nil, err
		}
		hashes = slices.AppendSeq(hashes, maps.Values(known))
	}
	slices.SortFunc(hashes, func(a, b provider.Hash) int { return strings.Compare(a.String(), b.String()) })
	return slices.Compact(hashes), nil
}

// lockedHashes returns the entries of a version that have h1: hashes, and of their hashes these. The zh: hashes must be
// verified ones.
func (r *run) lockedHashes(
	release *resolve.Release, users []*dependencyLock, verified []provider.Hash,
) (locked []lockfile.Locked, err error) {
	for _, d := range users {
		old := d.find(release)
		var unpacked []provider.Hash
		for _, hash := range old.Hashes {
			switch {
			case hash.Scheme == provider.SchemeDir:
				unpacked = append(unpacked, hash)
			case hash.Compared() && !slices.Contains(verified, hash) && !r.wasRecorded(release, hash.Value):
				return nil, fact.Errorf(fact.ContentChanged, "%s: %s lists %s, which is not in the publisher's SHA256SUMS.\n"+
					"The release was republished, or the entry came from another source. Check with the publisher.\n"+
					"If SHA256SUMS is correct, delete the provider block and run this again", release, old.Position, hash)
			}
		}
		if old.Hashes = unpacked; len(unpacked) > 0 {
			locked = append(locked, old)
		}
	}
	return locked, nil
}

// filesAgree reports whether all files have the same h1: hashes, at least one for each package.
func filesAgree(release *resolve.Release, locked []lockfile.Locked) bool {
	return !slices.ContainsFunc(locked, func(old lockfile.Locked) bool {
		return len(old.Hashes) < len(release.SHA256()) || !slices.Equal(old.Hashes, locked[0].Hashes)
	})
}

// wasRecorded reports whether the hash belongs to the earlier content of this version. After an accepted change,
// dependency locks still have such hashes.
func (r *run) wasRecorded(release *resolve.Release, hash string) bool {
	before, err := r.trusted.Verified(release.Source, release.Version)
	return err == nil && before != nil &&
		(slices.Contains(before.Other, hash) || slices.Contains(slices.Collect(maps.Values(before.ZH)), hash))
}

// unpackedHashes returns the h1: hashes of a version by platform, and records them. locked are those that the files
// have.
func (r *run) unpackedHashes(
	ctx context.Context, release *resolve.Release, locked []lockfile.Locked, dir string,
) (map[provider.Platform]provider.Hash, error) {
	known, err := r.recordedHashes(release, locked)
	if err != nil {
		return nil, err
	}
	if r.Request.Tool == provider.OpenTofu {
		maps.Copy(known, registryHashes(release))
	}
	missing, others := r.missingPlatforms(release, known)
	computed, err := r.compute(ctx, release, missing, dir)
	if err != nil {
		return nil, err
	}
	maps.Copy(known, computed)
	if r.Check == Write || !r.hasFacts {
		if err := r.checkForeignHashes(ctx, release, locked, known, others, dir); err != nil {
			return nil, err
		}
	}
	texts := map[provider.Platform]string{}
	for platform, hash := range known {
		texts[platform] = hash.String()
	}
	if r.hasFacts {
		r.result.Facts.Set(fact.HashKey(release.Source, release.Version), texts)
	}
	return known, nil
}

// missingPlatforms returns the platforms whose h1: hash is needed and not known, and the others that are not known. The
// lockfile may name platforms that are not configured. In a check they are what is to be checked.
func (r *run) missingPlatforms(
	release *resolve.Release, known map[provider.Platform]provider.Hash,
) (missing, others []provider.Platform) {
	recorded, _ := r.recorded.Hashes(release.Source, release.Version)
	for platform := range release.Verdict.Verified.ZH {
		_, isConfigured := release.Packages[platform]
		switch {
		case known[platform] != provider.Hash{}, release.Packages[platform].Unavailable:
		case isConfigured || recorded[platform] != "":
			missing = append(missing, platform)
		default:
			others = append(others, platform)
		}
	}
	return missing, others
}

// checkForeignHashes looks at the other platforms if the files have hashes that are not known: somebody locked
// platforms that are not configured, which become known then, or the hash is wrong.
func (r *run) checkForeignHashes(
	ctx context.Context, release *resolve.Release, locked []lockfile.Locked, known map[provider.Platform]provider.Hash,
	others []provider.Platform, dir string,
) error {
	isUnknown := func(hash provider.Hash) bool { return !slices.Contains(slices.Collect(maps.Values(known)), hash) }
	hasUnknown := func(old lockfile.Locked) bool { return slices.ContainsFunc(old.Hashes, isUnknown) }
	if !slices.ContainsFunc(locked, hasUnknown) {
		return nil
	}
	computed, err := r.compute(ctx, release, others, dir)
	if err != nil {
		return err
	}
	for platform, hash := range computed {
		has := func(old lockfile.Locked) bool { return slices.Contains(old.Hashes, hash) }
		if slices.ContainsFunc(locked, has) {
			known[platform] = hash
		}
	}
	for _, old := range locked {
		for _, hash := range old.Hashes {
			if r.Check == Write && isUnknown(hash) {
				r.report.warn("%s: removed %s, which matches no package of %s", old.Position, hash, release)
			}
		}
	}
	return nil
}

// recordedHashes returns the h1: hashes of the version's present content that are recorded and trusted. Those that
// contradict a file are not: somebody may have edited one of the two.
func (r *run) recordedHashes(
	release *resolve.Release, locked []lockfile.Locked,
) (map[provider.Platform]provider.Hash, error) {
	hashes := map[provider.Platform]provider.Hash{}
	before, _ := r.trusted.Verified(release.Source, release.Version)
	if r.Check == CompareAll || before == nil {
		return hashes, nil
	}
	texts, err := r.trusted.Hashes(release.Source, release.Version)
	if err != nil {
		return nil, err
	}
	for platform, text := range texts {
		if before.ZH[platform] != release.Verdict.Verified.ZH[platform] {
			continue
		}
		hash, err := provider.ParseHash(text)
		if err != nil {
			return nil, fact.Errorf(fact.BadResponse, "the fact %q is malformed: %w",
				fact.HashKey(release.Source, release.Version), err)
		}
		lacks := func(old lockfile.Locked) bool { return !slices.Contains(old.Hashes, hash) }
		if !slices.ContainsFunc(locked, lacks) {
			hashes[platform] = hash
		}
	}
	return hashes, nil
}

// registryHashes returns the registry's h1: hashes of each platform whose zh: hash matches the signed list.
func registryHashes(release *resolve.Release) map[provider.Platform]provider.Hash {
	found := map[provider.Platform]provider.Hash{}
	for _, answer := range release.Answers {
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

// compute downloads packages and returns the h1: hashes of what they unpack to. Platforms that the registry has no
// package for are left out.
func (r *run) compute(
	ctx context.Context, release *resolve.Release, platforms []provider.Platform, dir string,
) (map[provider.Platform]provider.Hash, error) {
	if r.Offline && len(platforms) > 0 {
		r.report.differ(r.Lockfile, release.String(), "a dependency lock file lacks h1: hashes, or its hashes differ from the recorded ones")
		return nil, nil
	}
	hashes := make([]provider.Hash, len(platforms))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(downloads)
	for i, platform := range platforms {
		group.Go(func() error {
			pkg, err := r.packageOf(ctx, release, platform)
			if err != nil && fact.KindOf(err) == fact.NoPackage {
				return nil
			}
			if err != nil {
				return err
			}
			zip, err := r.Source.Download(ctx, pkg, dir, func(received, total int64) {
				r.Progress(fmt.Sprintf("%s %s", release, platform), received, total)
			})
			if err != nil {
				return err
			}
			defer os.Remove(zip.Path)
			hashes[i], err = provider.HashUnpacked(zip.Path)
			if err != nil && !fsutil.IsDisk(err) {
				err = fact.Errorf(fact.WrongChecksum, "%s for %s: the package cannot be unpacked: %w\nReport this to the publisher",
					release, platform, errors.Unwrap(err)) // without the path
			}
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	found := map[provider.Platform]provider.Hash{}
	for i, platform := range platforms {
		if hashes[i] != (provider.Hash{}) {
			found[platform] = hashes[i]
		}
	}
	return found, nil
}

// packageOf returns the package of a platform, configured or not, which must be the verified one.
func (r *run) packageOf(
	ctx context.Context, release *resolve.Release, platform provider.Platform,
) (*source.Package, error) {
	if answer := release.Answers[platform]; answer != nil {
		return answer, nil
	}
	if recorded, ok := release.Packages[platform]; ok {
		return r.Source.Recorded(release.Source, release.Version, platform, recorded), nil
	}
	answer, err := r.Source.Package(ctx, release.Source, release.Version, platform)
	if err == nil && answer.Fact.SHA256 != release.Verdict.Verified.ZH[platform] {
		err = fact.Errorf(fact.WrongChecksum, "%s: the registry's package for %s has sha256 %s, which differs from "+
			"the verified checksum. Report this to the publisher", release, platform, answer.Fact.SHA256)
	}
	return answer, err
}
