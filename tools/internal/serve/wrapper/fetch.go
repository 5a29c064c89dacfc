package wrapper

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"rules_tf_mirror/tools/internal/serve/stage"
	"rules_tf_mirror/tools/internal/serve/unpacked"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// fetchChosen returns the chosen packages that the mirror has. On demand, it has Bazel fetch them.
func fetchChosen(ctx context.Context, c command, choices []choice) ([]unpacked.Package, error) {
	var needed []stage.Package
	for _, ch := range choices {
		if ch.pkg != nil {
			needed = append(needed, *ch.pkg)
		}
	}
	return fetch(ctx, c, needed)
}

func fetch(ctx context.Context, c command, needed []stage.Package) (packages []unpacked.Package, err error) {
	if c.OnDemand != nil {
		if err := c.OnDemand.Packages(ctx, needed, c.terminal.Stderr); err != nil {
			return nil, err
		}
	}
	for _, pkg := range needed {
		p, err := unpacked.Find(pkg.Stamp, c.Tool)
		if err == nil {
			_, err = p.Hash(ctx) // init would accept a damaged package
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w.\nTo fetch it again, run: bazel fetch --force @tf_toolchains//:mirror", pkg.Stamp, err)
		}
		linkIntoOwnCache(c.environ.Get("TF_PLUGIN_CACHE_DIR"), p)
		packages = append(packages, p)
	}
	return packages, nil
}

// linkIntoOwnCache adds a package to the plugin cache that with_mirror has put in place of the user's. Parallel inits would race to do so.
func linkIntoOwnCache(cache string, p unpacked.Package) {
	if own, err := unpacked.CacheDir(""); err != nil || cache == "" || !fsutil.IsWithin(own, cache) {
		return
	}
	if os.MkdirAll(filepath.Dir(p.In(cache)), 0o700) == nil {
		_ = os.Symlink(p.Dir, p.In(cache)) // it may exist; otherwise init installs the package itself
	}
}
