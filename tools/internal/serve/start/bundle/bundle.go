// Package bundle exports with_mirror to a directory, and gives the exported helper its settings. From there on, it runs as the target does
// on demand, with package store in place of Bazel. A bundle has:
//
//	with_mirror                           the helper
//	bundle.json                           what the target would tell the helper, and digests of the lock
//	content_addressable/sha256/HASH/file  the archives, unless the bundle is unpacked
//	unpacked/KEY                          in an unpacked bundle, the entries of a store
//
// All but the archives are a program, and are trusted as one. The archives are verified, so they may come from any cache.
package bundle

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"

	"rules_tf_mirror/tools/internal/serve/checkout/locate"
	"rules_tf_mirror/tools/internal/serve/onpath"
	"rules_tf_mirror/tools/internal/serve/packages/store"
	"rules_tf_mirror/tools/internal/serve/wrapper"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

const (
	programName  = "with_mirror"
	manifestName = "bundle.json"
	unpackedName = "unpacked"
	format       = 1
)

// Errors for a bundle that cannot run.
var (
	ErrInvalid  = errors.New("invalid bundle")
	ErrPlatform = errors.New("a bundle is for the platform of the machine that exports it")
	ErrNoLock   = errors.New("a bundle runs only in a checkout that has the same locked versions")
)

// manifest is bundle.json.
type manifest struct {
	Format     int              `json:"format"`
	Platform   string           `json:"platform"`
	ToolSHA256 string           `json:"tool_sha256"` // empty under tf.local
	Sizes      map[string]int64 `json:"sizes"`       // of the archives, by SHA-256
	Settings   wrapper.Settings `json:"settings"`    // without a path of the machine

	Unpacked store.Exported `json:"unpacked,omitempty"`
}

// storeIn returns the store for the bundle in dir, which finds its archives in archives. Unless the bundle is unpacked, Settings.WithStore
// later replaces the store's Dir with a directory in the user's cache.
func (m manifest) storeIn(dir string, archives store.Archives) store.Store {
	return store.Store{
		Dir: filepath.Join(dir, unpackedName), Exported: m.Unpacked, Archives: archives,
		Platform: m.Platform, Tool: m.Settings.Tool, ToolSHA256: m.ToolSHA256,
	}
}

// Bundle is an exported directory.
type Bundle struct {
	settings wrapper.Settings
	sizes    map[string]int64
	store    store.Store
}

// Running returns the directory of this binary, and whether the binary is named with_mirror, which means that it runs from a bundle.
func Running() (dir string, isBundle bool) {
	helper, err := onpath.Helper()
	return filepath.Dir(helper), err == nil && isProgram(filepath.Base(helper))
}

// isProgram reports whether name is the helper's file name in a bundle: with_mirror or with_mirror.exe.
func isProgram(name string) bool { return strings.TrimSuffix(name, ".exe") == programName }

// Open reads the bundle in an absolute directory. The repository cache is optional, and need not exist.
func Open(dir, repositoryCache string) (Bundle, error) {
	m, err := readManifest(dir)
	if err != nil {
		return Bundle{}, fmt.Errorf("%w in %s: %w.\nCopy the whole directory, or export it again", ErrInvalid, dir, err)
	}
	archives := store.Archives{dir}
	if repositoryCache != "" {
		if repositoryCache, err = absolute(repositoryCache); err != nil {
			return Bundle{}, err
		}
		archives = append(archives, repositoryCache)
	}
	return Bundle{m.Settings, m.Sizes, m.storeIn(dir, archives)}, nil
}

// absolute makes path absolute, and expands a leading ~/ as Bazel does. A shell does not expand it in --repository_cache=~/downloads.
func absolute(path string) (string, error) {
	if below, isInHome := strings.CutPrefix(path, "~/"); isInHome {
		home, err := os.UserHomeDir()
		return filepath.Join(home, below), err
	}
	return filepath.Abs(path)
}

// readManifest reads bundle.json in dir. It fails for another format, and for packages that cannot run on this machine.
func readManifest(dir string) (m manifest, err error) {
	text, err := os.ReadFile(filepath.Join(dir, manifestName))
	if err != nil {
		return m, err
	}
	if err := json.Unmarshal(text, &m); err != nil {
		return m, fmt.Errorf("%s: %w", manifestName, err)
	}
	if m.Format != format {
		return m, fmt.Errorf("%s has format %d, expected %d", manifestName, m.Format, format)
	}
	return m, checkPlatform(m.Platform)
}

// checkPlatform returns ErrPlatform unless packages for platform, such as linux_amd64, run on this machine. Apple silicon also runs
// darwin_amd64.
func checkPlatform(platform string) error {
	const own = runtime.GOOS + "_" + runtime.GOARCH
	if isRosetta := own == "darwin_arm64" && platform == "darwin_amd64"; platform != own && !isRosetta {
		return fmt.Errorf("%w: the packages are for %s, and this is %s", ErrPlatform, platform, own)
	}
	return nil
}

// CheckArchives returns store.ErrMissing or store.ErrMismatch unless the bundle or the repository cache has each archive, with its size.
// For the files of an unpacked bundle, it returns store.ErrIncomplete.
func (b Bundle) CheckArchives(ctx context.Context) error {
	return b.store.CheckArchives(ctx, b.settings.Mirror, b.sizes, b.settings.Programs...)
}

// Settings returns the wrapper's settings for running the bundle in the checkout at or above dir, with packages from the bundle's store.
func (b Bundle) Settings(dir string) (s wrapper.Settings, err error) {
	s = b.settings
	if s.Workspace, err = b.findCheckout(dir); err != nil {
		return s, err
	}
	s.Shell.Workspace = s.Workspace
	s, err = s.WithStore(b.store)
	if errors.Is(err, exec.ErrNotFound) {
		err = fmt.Errorf("%w. The bundle lacks it, because MODULE.bazel has tf.local.\nInstall it, or remove that tag and export again", err)
	}
	return s, err
}

// findCheckout returns the checkout at or above dir. It returns ErrNoLock if there is none, or if the checkout lacks a MODULE.bazel.lock or
// mirror_json that the export had. Without those files, nothing could tell that the bundle is outdated.
func (b Bundle) findCheckout(dir string) (string, error) {
	checkout := locate.Find(fsutil.RealPath(dir), "", dir).Checkout
	if checkout == "" {
		return "", fmt.Errorf("%w: found no MODULE.bazel.lock that uses rules_tf_mirror at or above %s.\n"+
			"Change to the checkout first", ErrNoLock, dir)
	}
	for _, file := range b.settings.Shell.Files {
		if wasThere := file.Bytes != ""; wasThere && !fsutil.Exists(filepath.Join(checkout, file.Name)) {
			return "", fmt.Errorf("%w: %s lacks %s.\nAdd that file to the image or the sparse checkout", ErrNoLock, checkout, file.Name)
		}
	}
	return checkout, nil
}

// HubName returns hub_name of the workspace that exported the bundle.
func (b Bundle) HubName() string { return b.settings.HubName }

// LockTarget returns lock_target of the workspace that exported the bundle.
func (b Bundle) LockTarget() string { return b.settings.LockTarget }
