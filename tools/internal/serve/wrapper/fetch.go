package wrapper

import (
	"context"
	"fmt"

	"rules_tf_mirror/tools/internal/serve/packages/ondemand"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/serve/packages/unpacked"
	"rules_tf_mirror/tools/internal/serve/printer"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/hub"
)

// Fetcher gets a package of the mirror when a command needs it.
type Fetcher interface {
	// Packages makes sure that each provider package is unpacked beside its stamp file.
	Packages(ctx context.Context, packages []stage.Package, out *printer.Printer) error
	// Module fetches the archive of m if necessary, and returns m with the archive's path.
	Module(ctx context.Context, m stage.RemoteModule, out *printer.Printer) (stage.RemoteModule, error)
	// FurtherProgram makes sure that a program of Settings.Programs exists at its Path.
	FurtherProgram(ctx context.Context, p stage.Program, out *printer.Printer) error
}

// Fetcher returns what fetches packages when a command needs them: the store, Bazel, or the store backed by Bazel. It returns nil if Bazel
// has fetched the whole mirror in advance.
func (s Settings) Fetcher() Fetcher {
	switch {
	case s.Store != nil && s.OnDemand != nil:
		return ondemand.Stored{Bazel: s.OnDemand, Store: s.Store}
	case s.Store != nil:
		return s.Store
	case s.OnDemand != nil:
		return s.OnDemand
	}
	return nil
}

// fetchTool unpacks Terraform if it comes from the store. An init does not call it, because fetch unpacks Terraform in parallel with the
// providers.
func fetchTool(ctx context.Context, c command) error {
	_, err := fetch(ctx, c, nil)
	return err
}

// fetchChosen fetches the packages of choices if necessary, and returns their unpacked files. It skips a choice that the mirror lacks.
func fetchChosen(ctx context.Context, c command, choices []choice) ([]unpacked.Package, error) {
	return fetch(ctx, c, chosenPackages(choices))
}

// chosenPackages returns the packages of choices, without the choices that the mirror lacks.
func chosenPackages(choices []choice) (packages []stage.Package) {
	for _, ch := range choices {
		if ch.pkg != nil {
			packages = append(packages, *ch.pkg)
		}
	}
	return packages
}

// fetch returns the unpacked files of the needed packages, in the same order, and first fetches those that are missing. It fails if a
// package is damaged. It also links each package into with_mirror's plugin cache, if the command uses that.
func fetch(ctx context.Context, c command, needed []stage.Package) (packages []unpacked.Package, err error) {
	if c.Fetcher() != nil {
		if err := c.Fetcher().Packages(ctx, needed, c.printer()); err != nil {
			return nil, err
		}
	}
	for _, pkg := range needed {
		p, err := c.findUnpacked(pkg)
		if err == nil {
			_, err = p.Hash(ctx) // init would accept a damaged package
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w.\nTo fetch it again, run: bazel fetch --force %s", pkg.Stamp, err, hub.Label("mirror"))
		}
		if err := linkIntoOwnCache(ctx, c.environ.Get("TF_PLUGIN_CACHE_DIR"), p); err != nil {
			return nil, err
		}
		packages = append(packages, p)
	}
	return packages, nil
}

// findUnpacked returns the files of a package that has already been fetched. For a package in a store, it also sets the known h1: checksum.
func (s Settings) findUnpacked(pkg stage.Package) (unpacked.Package, error) {
	p, err := unpacked.Find(pkg.Stamp, s.Tool)
	if s.Store != nil {
		p.KnownHash = s.Store.KnownHash(pkg)
	}
	return p, err
}

// linkIntoOwnCache links p into the plugin cache directory cache, if with_mirror has put that directory in place of the user's. It does
// nothing for any other cache.
func linkIntoOwnCache(ctx context.Context, cache string, p unpacked.Package) error {
	if own, err := unpacked.CacheDir(""); err != nil || cache == "" || !fsutil.IsWithin(own, cache) {
		return nil
	}
	return p.LinkInto(ctx, cache)
}
