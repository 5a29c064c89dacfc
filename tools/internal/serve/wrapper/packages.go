package wrapper

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/serve/stage"
	"rules_tf_mirror/tools/internal/serve/unpacked"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// withPackages returns an init whose plugin directories have the packages that the configuration needs, and those of more providers.
// Only on demand is there anything to add.
func (c initCommand) withPackages(ctx context.Context, more ...provider.Address) (initCommand, error) {
	if c.OnDemand == nil {
		return c, nil
	}
	needed := c.neededPackages(more)
	if err := c.OnDemand.Packages(ctx, needed, c.terminal.Stderr); err != nil {
		return c, err
	}
	for _, pkg := range needed {
		p, err := unpacked.Find(pkg.Stamp, c.Tool)
		if err == nil {
			_, err = p.Hash(ctx) // init would accept a damaged package
		}
		if err != nil {
			return c, fmt.Errorf("%s: %w.\nTo fetch it again, run: bazel fetch --force @tf_toolchains//:mirror", pkg.Stamp, err)
		}
		c.linkIntoOwnCache(p)
		if flag := tfcli.Option("plugin-dir", filepath.ToSlash(p.PluginDir)); !slices.Contains(c.line.Flags, flag) {
			c.command = c.withFlags(flag)
		}
	}
	return c, nil
}

// restoreLinked fetches the packages that an initialized directory has lost, as by `bazel clean --expunge`. Terragrunt runs no init there.
func (c command) restoreLinked(ctx context.Context) error {
	if c.OnDemand == nil || slices.Contains([]string{"init", "get", "fmt", "version"}, c.line.Command) {
		return nil
	}
	lock, err := c.readLock()
	if err != nil {
		return nil // the tool reports it
	}
	var lost []stage.Package
	for _, entry := range lock.Entries {
		isLocked := func(p stage.Package) bool {
			return p.Source == entry.Provider.String() && p.Version == entry.Version.String()
		}
		if i := slices.IndexFunc(c.Mirror.Packages, isLocked); i >= 0 && c.hasLost(c.Mirror.Packages[i]) {
			lost = append(lost, c.Mirror.Packages[i])
		}
	}
	return c.OnDemand.Packages(ctx, lost, c.terminal.Stderr)
}

// hasLost reports whether the directory's link to a package leads nowhere, or to files that Bazel is still unpacking for a parallel unit.
func (c command) hasLost(p stage.Package) bool {
	release := filepath.Join(c.dataDir, "providers", p.Source, p.Version)
	platforms, _ := os.ReadDir(release) // the provider may not be installed
	return slices.ContainsFunc(platforms, func(platform os.DirEntry) bool {
		target, err := filepath.EvalSymlinks(filepath.Join(release, platform.Name()))
		return err != nil || !fsutil.Exists(p.Stamp) && fsutil.IsWithin(fsutil.RealPath(filepath.Dir(p.Stamp)), target)
	})
}

// retryWithMissing fetches what a failed init has missed, such as a provider that only the state or a module that the tool has downloaded
// needs. If that adds a package, it runs init once more.
func (c initCommand) retryWithMissing(ctx context.Context, failed initResult) (initCommand, initResult, error) {
	var missing []provider.Address
	for _, source := range tfcli.Log(failed.errors).UnresolvedProviders() {
		if a, err := provider.ParseAddress(source, c.Tool); err == nil {
			missing = append(missing, a)
		}
	}
	if len(missing) == 0 {
		return c, failed, nil
	}
	again, err := c.withPackages(ctx, missing...)
	if err != nil || len(again.args) == len(c.args) {
		return c, failed, err
	}
	again.explain(again.completeLock(ctx))
	result, err := again.try(ctx)
	return again, result, err
}

// neededPackages returns the package that init would select for each provider, if it saw the whole mirror. The lock file also names
// most of the providers that only the state needs. The tool reports what cannot be read.
func (c initCommand) neededPackages(more []provider.Address) (needed []stage.Package) {
	constraints := map[provider.Address]provider.Constraint{}
	for _, a := range more {
		constraints[a] = provider.Any
	}
	lock, err := c.readLock()
	if err != nil {
		return nil
	}
	for _, entry := range lock.Entries {
		constraints[entry.Provider] = provider.Any
	}
	if configuration, err := config.Read(c.dir, c.options()); err == nil {
		maps.Copy(constraints, configuration.Constraints)
	}
	for _, a := range slices.SortedFunc(maps.Keys(constraints), provider.Address.Compare) {
		var versions []string
		for _, v := range c.Mirror.Versions(a) {
			versions = append(versions, v.String())
		}
		version := pin.OfProvider(a, constraints[a]).Newest(versions)
		if locked, isLocked := lock.Pin(a); isLocked && !c.line.Enabled("upgrade") {
			version = locked.Version.String()
		}
		isSelected := func(p stage.Package) bool { return p.Source == a.String() && p.Version == version }
		if i := slices.IndexFunc(c.Mirror.Packages, isSelected); i >= 0 {
			needed = append(needed, c.Mirror.Packages[i])
		}
	}
	return needed
}

// linkIntoOwnCache adds a package to the plugin cache that with_mirror has put in place of the user's. Parallel inits would race to do so.
func (c initCommand) linkIntoOwnCache(p unpacked.Package) {
	cache := c.environ.Get("TF_PLUGIN_CACHE_DIR")
	if own, err := unpacked.CacheDir(""); err != nil || cache == "" || !fsutil.IsWithin(own, cache) {
		return
	}
	if os.MkdirAll(filepath.Dir(p.In(cache)), 0o700) == nil {
		_ = os.Symlink(p.Dir, p.In(cache)) // it may exist; otherwise init installs the package itself
	}
}
