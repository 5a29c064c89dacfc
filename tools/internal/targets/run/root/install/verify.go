package install

import (
	"context"
	"fmt"
	"slices"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/parallel"
)

// Verified returns the installed directories of some providers, by source. It checks them against the lock file as terraform
// does before it starts a provider.
func (p *Providers) Verified(ctx context.Context, sources []string) (map[string]string, error) {
	dirs := map[string]string{}
	var entries []lockfile.Locked
	for _, source := range slices.Compact(slices.Sorted(slices.Values(sources))) {
		i := slices.IndexFunc(p.locked, func(entry lockfile.Locked) bool { return entry.Provider.String() == source })
		if i < 0 {
			return nil, fmt.Errorf("%s is not in .terraform.lock.hcl", source)
		}
		if dirs[source] = p.installedDir(p.locked[i]); dirs[source] == "" {
			return nil, fmt.Errorf("%s is not installed", source)
		}
		entries = append(entries, p.locked[i])
	}
	// All at once, so that the small packages are hashed beside a large one.
	if err := parallel.FirstError(parallel.All, entries, func(entry lockfile.Locked) error { return p.verify(ctx, entry) }); err != nil {
		return nil, err
	}
	return dirs, nil
}

// VerifyStaged checks the installed packages of a staged root. terraform does not, since its lock file has no hashes.
func (p *Providers) VerifyStaged(ctx context.Context) error {
	if !p.dir.IsStaged() {
		return nil
	}
	return parallel.FirstError(parallel.All, p.locked, func(entry lockfile.Locked) error {
		if !fsutil.Exists(p.installedDir(entry)) {
			return nil
		}
		return p.verify(ctx, entry)
	})
}

func (p *Providers) verify(ctx context.Context, entry lockfile.Locked) error {
	accepted, err := p.acceptedHashes(ctx, entry)
	if err != nil || !slices.ContainsFunc(accepted, provider.Hash.Compared) { // terraform accepts any package then
		return err
	}
	hash, err := p.hashOnce(ctx, p.installedDir(entry))
	if err != nil {
		return err
	}
	if !slices.Contains(accepted, hash) {
		return fmt.Errorf("%w: %s %s is %s, which is not its locked hash.\n%s",
			ErrChecksum, entry.Provider, entry.Version, hash, p.refetchAdvice())
	}
	return nil
}

// acceptedHashes returns those of an entry, or for a staged root the one that a lock file in the checkout would have.
func (p *Providers) acceptedHashes(ctx context.Context, entry lockfile.Locked) ([]provider.Hash, error) {
	choice := p.offered[entry.Provider]
	if !p.dir.IsStaged() || choice == nil || choice.IsBuilt() {
		return entry.Hashes, nil
	}
	hash, err := p.packageHash(ctx, choice)
	return []provider.Hash{hash}, err
}

// installedDir is empty if init has not installed the package.
func (p *Providers) installedDir(entry lockfile.Locked) string {
	return platformDir(p.t.Store.Data("providers"), entry)
}

func (p *Providers) refetchAdvice() string {
	return "To unpack it again: bazel fetch --force " + p.t.Label
}
