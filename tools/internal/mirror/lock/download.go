package lock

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

// downloads is the number of packages that are fetched at once for their h1: hashes.
const downloads = 8

// downloader fetches packages into a temporary directory.
type downloader struct {
	source   *source.Set
	progress func(what string, received, total int64)
	dir      string
	hashes   *once.Map[string, provider.Hash] // by release and platform
}

// hashPackages downloads packages and returns the h1: hashes of what they unpack to. Platforms that the registry has no
// package for are left out.
func (d downloader) hashPackages(
	ctx context.Context, release *resolve.Release, platforms []provider.Platform,
) (map[provider.Platform]provider.Hash, error) {
	hashes := make([]provider.Hash, len(platforms))
	var group errgroup.Group // a failure cancels no other download, whose result is remembered
	group.SetLimit(downloads)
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

// hashPackage returns the zero value if the platform has no package.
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

// packageOf returns the package of a platform, configured or not, which must be the verified one.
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
