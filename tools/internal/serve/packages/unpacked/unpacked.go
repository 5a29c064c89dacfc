// Package unpacked finds the providers that Bazel has unpacked, and checks that they are undamaged.
package unpacked

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/onpath"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Package is a provider's package in its repository.
type Package struct {
	Source    provider.Address
	Version   provider.Version
	Platform  string
	Stamp     string // changes with the package
	PluginDir string // has this package alone
	Dir       string // of its files

	KnownHash provider.Hash // optional; what a bundle has computed for these very files
}

// Find returns the provider in the directory `mirror` beside a stamp. It takes the source, version and platform from the names of the
// directories, and fails unless there is exactly one package.
func Find(stamp string, tool provider.Tool) (p Package, err error) {
	if p.PluginDir, err = (stage.Package{Stamp: stamp}).PluginDir(); err != nil {
		return p, err
	}
	found, _ := fs.Glob(os.DirFS(p.PluginDir), "*/*/*/*/*") // host, namespace, type, version, platform
	if len(found) != 1 {
		return p, fmt.Errorf("found %d packages next to it, expected one", len(found))
	}
	p.Stamp = filepath.Join(filepath.Dir(p.PluginDir), filepath.Base(stamp))
	p.Dir = filepath.Join(p.PluginDir, found[0])
	p.Platform = path.Base(found[0])
	release := path.Dir(found[0])
	if p.Source, err = provider.ParseAddress(path.Dir(release), tool); err != nil {
		return p, err
	}
	p.Version, err = provider.ParseVersion(path.Base(release))
	return p, err
}

// In returns the path dir/HOST/NAMESPACE/TYPE/VERSION/PLATFORM, which the package has in a plugin cache.
func (p Package) In(dir string) string {
	return filepath.Join(dir, p.Source.String(), p.Version.String(), p.Platform)
}

// LinkInto puts a symbolic link to the package into with_mirror's own plugin cache, in place of whatever a restored cache has there.
// Otherwise parallel inits would race to install it. It creates the directories above the link, and waits for other commands there. A link
// that is already right stays. It fails if it cannot create those directories or delete what is in the way, but not if the link itself
// cannot be created.
func (p Package) LinkInto(ctx context.Context, cache string) error {
	link := p.In(cache)
	if err := os.MkdirAll(filepath.Dir(link), 0o755); err != nil {
		return err
	}
	if release, err := fsutil.LockDir(ctx, filepath.Dir(link), func() {}); err == nil { // a script may hold the cache itself with flock
		defer release()
	}
	if target, _ := os.Readlink(link); target == p.Dir {
		return nil
	}
	if err := os.RemoveAll(link); err != nil {
		return err
	}
	_ = os.Symlink(p.Dir, link) // without links, init installs the package itself
	return nil
}

// ZipHash returns the zh: checksum of the archive that Bazel has verified, as the stamp records it. A missing or damaged stamp is no error,
// and counts as one with an empty SHA-256.
func (p Package) ZipHash() provider.Hash {
	var stamp struct{ SHA256 string }
	fsutil.LoadJSON(p.Stamp, &stamp)
	return provider.ZipHash(stamp.SHA256)
}

// CacheDir creates the named directory of with_mirror in the user's cache, or in its substitute if that cannot be written, and returns its
// path.
func CacheDir(name string) (string, error) { return onpath.PrivateDir(name) }
