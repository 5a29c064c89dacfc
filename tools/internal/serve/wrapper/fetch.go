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
	// Packages puts providers beside their stamps.
	Packages(ctx context.Context, packages []stage.Package, out *printer.Printer) error
	// Module returns a module with its archive.
	Module(ctx context.Context, m stage.RemoteModule, out *printer.Printer) (stage.RemoteModule, error)
	// FurtherProgram puts a program at its Path.
	FurtherProgram(ctx context.Context, p stage.Program, out *printer.Printer) error
}

// Fetcher returns nil if all of the mirror has been fetched.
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

// fetchTool has the store unpack the tool. An init does not call it, because fetch unpacks the tool in parallel with the providers.
func fetchTool(ctx context.Context, c command) error {
	_, err := fetch(ctx, c, nil)
	return err
}

// fetchChosen returns the chosen packages that the mirror has. On demand, it fetches them.
func fetchChosen(ctx context.Context, c command, choices []choice) ([]unpacked.Package, error) {
	return fetch(ctx, c, chosenPackages(choices))
}

func chosenPackages(choices []choice) (packages []stage.Package) {
	for _, ch := range choices {
		if ch.pkg != nil {
			packages = append(packages, *ch.pkg)
		}
	}
	return packages
}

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

// findUnpacked returns the files of a package, and from a store their checksum.
func (s Settings) findUnpacked(pkg stage.Package) (unpacked.Package, error) {
	p, err := unpacked.Find(pkg.Stamp, s.Tool)
	if s.Store != nil {
		p.KnownHash = s.Store.KnownHash(pkg)
	}
	return p, err
}

// linkIntoOwnCache adds a package to the plugin cache that with_mirror has put in place of the user's.
func linkIntoOwnCache(ctx context.Context, cache string, p unpacked.Package) error {
	if own, err := unpacked.CacheDir(""); err != nil || cache == "" || !fsutil.IsWithin(own, cache) {
		return nil
	}
	return p.LinkInto(ctx, cache)
}
