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
)

// downloads is the number of packages that are fetched at once for their h1: hashes.
const downloads = 8

// downloader fetches packages into a temporary directory.
type downloader struct {
	source   *source.Set
	progress func(what string, received, total int64)
	dir      string
}

// hashPackages downloads packages and returns the h1: hashes of what they unpack to. Platforms that the registry has no
// package for are left out.
func (d downloader) hashPackages(
	ctx context.Context, release *resolve.Release, platforms []provider.Platform,
) (map[provider.Platform]provider.Hash, error) {
	hashes := make([]provider.Hash, len(platforms))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(downloads)
	for i, platform := range platforms {
		group.Go(func() error {
			pkg, err := d.packageOf(ctx, release, platform)
			if err != nil && fact.KindOf(err) == fact.NoPackage {
				return nil
			}
			if err != nil {
				return err
			}
			zip, err := d.source.Download(ctx, pkg, d.dir, func(received, total int64) {
				d.progress(fmt.Sprintf("%s %s", release, platform), received, total)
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
