package wrapper

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/stage"
	"rules_tf_mirror/tools/internal/serve/unpacked"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// offered returns the packages in the plugin directories of an init, and whether it can install no others. A script may have
// replaced TF_CLI_ARGS_init, or added to it.
func (c initCommand) offered() (packages []unpacked.Package, areAll bool) {
	isStandIn := func(f tfcli.Flag) bool { return filepath.Clean(f.Value) == c.EmptyPluginDir() }
	dirs := slices.DeleteFunc(c.line.Only("plugin-dir"), isStandIn)
	for _, p := range c.packages() {
		others := slices.DeleteFunc(slices.Clone(dirs), func(f tfcli.Flag) bool { return filepath.Clean(f.Value) == p.PluginDir })
		if len(others) < len(dirs) {
			packages = append(packages, p)
		}
		dirs = others
	}
	return packages, len(dirs) == 0
}

// keepsLock is true for -lockfile=readonly, and for the values that the tool rejects.
func (c initCommand) keepsLock() bool { return c.line.Value("lockfile") != "" }

// completeLock adds the h1: checksum of each locked package whose archive has its zh: checksum in the entry, as init does when it
// downloads the archive. With an unpacked package, it would reject a lock file from another platform.
func (c initCommand) completeLock(ctx context.Context) error {
	lock, err := c.readLock()
	if err != nil || c.keepsLock() {
		return err
	}
	packages, _ := c.offered()
	var completed []lockfile.Locked
	for _, p := range packages {
		entry, _ := lock.Find(p.Source)
		if !isLocked(lock, p) || !slices.Contains(entry.Hashes, p.ZipHash()) {
			continue
		}
		hash, err := p.Hash(ctx)
		if err != nil {
			return err
		}
		entry.Hashes = append(slices.Clip(entry.Hashes), hash)
		completed = append(completed, entry)
	}
	return c.saveLock(lock, completed)
}

// saveLock replaces or adds some entries, and keeps the others. It leaves a file alone that has them already.
func (c initCommand) saveLock(lock *lockfile.DependencyLock, entries []lockfile.Locked) error {
	isReplaced := func(old lockfile.Locked) bool {
		return slices.ContainsFunc(entries, func(entry lockfile.Locked) bool { return entry.Provider == old.Provider })
	}
	changed, err := lock.Save(slices.Concat(slices.DeleteFunc(slices.Clone(lock.Entries), isReplaced), entries), c.Tool)
	if changed && !c.line.Enabled("json") {
		for _, entry := range entries {
			fmt.Fprintf(c.terminal.Stdout, "- Recorded %s v%s for this platform in %s\n",
				entry.Provider.Short(c.Tool), entry.Version, stage.LockFile)
		}
	}
	return err
}

// largeProviders are those that an init installs in place of the tool.
type largeProviders struct {
	packages    []unpacked.Package
	constraints map[provider.Address]provider.Constraint // by which they were selected
	newLinks    []unpacked.Package
}

// linkLarge links the large packages that the tool would select, if all of them pass its checks. It returns none with an error.
func (c initCommand) linkLarge(ctx context.Context) (largeProviders, error) {
	offered, areAll := c.offered()
	if !c.FastPlans || !slices.ContainsFunc(offered, c.isLarge) {
		return largeProviders{}, nil
	}
	if !areAll {
		return largeProviders{}, errors.New("a -plugin-dir is not part of the mirror")
	}
	cfg, err := c.mayHide()
	if err != nil {
		return largeProviders{}, err
	}
	lock, err := c.readLock()
	if err != nil {
		return largeProviders{}, err
	}
	large := largeProviders{constraints: cfg.Constraints}
	for _, p := range offered {
		if !c.selects(p, offered, lock, cfg) || !c.isLarge(p) {
			continue
		}
		if err := c.checkSelection(ctx, p, lock, cfg); err != nil {
			return largeProviders{}, err
		}
		large.packages = append(large.packages, p)
	}
	for _, p := range large.packages {
		if c.isLinked(p) {
			continue
		}
		if err := fsutil.LinkDir(p.Dir, c.link(p)); err != nil {
			return largeProviders{}, err
		}
		large.newLinks = append(large.newLinks, p)
	}
	return large, nil
}

// selects reports whether the tool would select a package: the locked version, or the newest allowed one. A locked provider that the
// configuration lacks counts, since the state may need it. Terragrunt reads outputs in such a directory, which has only a backend.
func (c initCommand) selects(p unpacked.Package, offered []unpacked.Package, lock *lockfile.DependencyLock, cfg *config.Configuration) bool {
	if _, hasEntry := lock.Find(p.Source); hasEntry && !c.line.Enabled("upgrade") {
		return isLocked(lock, p)
	}
	constraint, isRequired := cfg.Constraints[p.Source]
	if !isRequired {
		return false
	}
	isNewer := func(other unpacked.Package) bool {
		return other.Source == p.Source && constraint.Allows(other.Version) && other.Version.Compare(p.Version) > 0
	}
	return constraint.Allows(p.Version) && !slices.ContainsFunc(offered, isNewer)
}

// checkSelection returns why the tool has to install a selected package itself.
func (c initCommand) checkSelection(ctx context.Context, p unpacked.Package, lock *lockfile.DependencyLock, cfg *config.Configuration) error {
	if _, err := os.Lstat(c.link(p)); err == nil && !c.isLinked(p) {
		return fmt.Errorf("%s is installed from elsewhere", p.Source)
	}
	if isLocked(lock, p) {
		return checkEntry(ctx, lock, cfg, p)
	}
	if c.keepsLock() {
		return fmt.Errorf("%s is read-only, and lacks %s %s", stage.LockFile, p.Source, p.Version)
	}
	if pin, found := lock.Pin(p.Source); found && pin.Provider != p.Source { // tofu takes over terraform's version
		return fmt.Errorf("%s has %s", stage.LockFile, pin.Provider)
	}
	_, err := p.Hash(ctx)
	return err
}

// lockLarge writes the entries that the tool would have written. It fails if their selection no longer holds, because the tool
// has downloaded a module anew.
func (c initCommand) lockLarge(ctx context.Context, large largeProviders) error {
	if len(large.packages) == 0 {
		return nil
	}
	cfg, err := c.readConfig()
	if err != nil {
		return err
	}
	lock, err := c.readLock()
	if err != nil {
		return err
	}
	var entries []lockfile.Locked
	for _, p := range large.packages {
		constraint, isRequired := cfg.Constraints[p.Source]
		before, wasRequired := large.constraints[p.Source]
		if isRequired != wasRequired || constraint.Canonical() != before.Canonical() {
			return fmt.Errorf("a module has changed the constraints on %s", p.Source)
		}
		if isLocked(lock, p) || !isRequired {
			continue
		}
		hash, err := p.Hash(ctx)
		if err != nil {
			return err
		}
		entries = append(entries, lockfile.Locked{
			Provider: p.Source, Version: p.Version, Constraints: constraint.Canonical(), Hashes: []provider.Hash{hash},
		})
	}
	if err := c.saveLock(lock, entries); err != nil {
		return err
	}
	for _, p := range large.newLinks {
		if _, isRequired := cfg.Constraints[p.Source]; !isRequired && !isLocked(lock, p) { // the state does not need it either
			_ = os.Remove(c.link(p))
			continue
		}
		fmt.Fprintf(c.terminal.Stdout, "- Linked %s v%s from the mirror\n", p.Source.Short(c.Tool), p.Version)
	}
	return nil
}
