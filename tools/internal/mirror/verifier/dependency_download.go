package verifier

import (
	"context"
	"errors"
	"fmt"
	"os"

	"golang.org/x/sync/errgroup"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/resolve"
	"rules_tf_mirror/tools/internal/mirror/source"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/once"
)

// Rule: the verifier downloads a provider's package only to compute its h1: hash, and only accepts bytes that match the verified checksum.
// Each package is downloaded at most once for a command, and is deleted afterwards.

// parallelDownloads is the number of packages that are downloaded at once.
const parallelDownloads = 8

// downloader fetches packages into a temporary directory.
type downloader struct {
	source   *source.Set
	progress func(what string, received, total int64)
	dir      string
	hashes   *once.Map[string, provider.Hash] // by release and platform
}

// hashPackages downloads packages, and returns the h1: hashes of their files. It omits the platforms for which the registry has no package.
func (d downloader) hashPackages(
	ctx context.Context, release *resolve.Release, platforms []provider.Platform,
) (map[provider.Platform]provider.Hash, error) {
	hashes := make([]provider.Hash, len(platforms))
	var group errgroup.Group // a failure must not cancel the other downloads, because their results are kept
	group.SetLimit(parallelDownloads)
	for i, platform := range platforms {
		group.Go(func() (err error) {
			hashes[i], err = d.hashes.Do(ctx, fmt.Sprint(release, platform), func(ctx context.Context) (provider.Hash, error) {
				return d.hashPackage(ctx, release, platform)
			})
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

// hashPackage returns the h1: hash of one package, or the zero value if the platform has no package.
func (d downloader) hashPackage(ctx context.Context, release *resolve.Release, platform provider.Platform) (hash provider.Hash, err error) {
	pkg, err := d.packageOf(ctx, release, platform)
	if err != nil && fact.KindOf(err) == fact.NoPackage {
		return hash, nil
	}
	if err != nil {
		return hash, err
	}
	zip, err := d.source.Download(ctx, pkg, d.dir, func(received, total int64) {
		d.progress(fmt.Sprintf("%s %s", release, platform), received, total)
	})
	if err != nil {
		return hash, err
	}
	defer os.Remove(zip.Path)
	hash, err = provider.HashUnpacked(zip.Path)
	if err != nil && !fsutil.IsDisk(err) {
		err = fact.Errorf(fact.WrongChecksum, "%s for %s: the package cannot be unpacked: %w\nReport this to the publisher",
			release, platform, errors.Unwrap(err)) // without the path
	}
	return hash, err
}

// packageOf returns where to download the package of a platform, and its checksum. If the platform is not configured, it asks the registry,
// whose answer must have the verified checksum.
func (d downloader) packageOf(
	ctx context.Context, release *resolve.Release, platform provider.Platform,
) (*source.Package, error) {
	if answer := release.Answers[platform]; answer != nil {
		return answer, nil
	}
	if recorded, ok := release.Packages[platform]; ok {
		return d.source.Recorded(release.Source, release.Version, platform, recorded), nil
	}
	answer, err := d.source.LockedPackage(ctx, release.Source, release.Version, platform)
	if err == nil && answer.Fact.SHA256 != release.Verdict.Verified.ZH[platform] {
		err = fact.Errorf(fact.WrongChecksum, "%s: the registry's package for %s has sha256 %s, which differs from "+
			"the verified checksum. Report this to the publisher", release, platform, answer.Fact.SHA256)
	}
	return answer, err
}
