// Package withmirror gives the tool and the providers of a workspace to programs that run terraform or tofu themselves.
package withmirror

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"

	"golang.org/x/sync/errgroup"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/run/digest"
	"rules_tf_mirror/tools/internal/run/stage"
	"rules_tf_mirror/tools/internal/support/checkpoint"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

const refetchAdvice = "To fetch the providers again, run: bazel fetch --force @tf_toolchains//:with_mirror"

// Mirror is the tool and the providers that Bazel has fetched.
type Mirror struct {
	tool     provider.Tool
	program  string // absolute, alone in its directory, and named after the tool
	packages []unpacked
}

// unpacked is a provider's package in its repository.
type unpacked struct {
	source    provider.Address
	version   provider.Version
	platform  string
	pluginDir string // has this package alone
	dir       string // of its files
	hash      string // h1:
}

// Open finds the packages beside their stamps. It fails if one has changed since Bazel unpacked it, because init would accept its hash.
func Open(ctx context.Context, tool provider.Tool, program string, stamps []string) (m Mirror, err error) {
	m.tool = tool
	if m.program, err = filepath.Abs(program); err != nil {
		return Mirror{}, err
	}
	m.packages = make([]unpacked, len(stamps))
	var group errgroup.Group
	group.SetLimit(runtime.NumCPU())
	for i, stamp := range stamps {
		group.Go(func() (err error) {
			if m.packages[i], err = openPackage(ctx, stamp, tool); err != nil {
				return fmt.Errorf("%s: %w.\n%s", stamp, err, refetchAdvice)
			}
			return nil
		})
	}
	return m, group.Wait()
}

func openPackage(ctx context.Context, stamp string, tool provider.Tool) (p unpacked, err error) {
	if p.pluginDir, err = (stage.Package{Stamp: stamp}).PluginDir(); err != nil {
		return p, err
	}
	found, _ := fs.Glob(os.DirFS(p.pluginDir), "*/*/*/*/*") // host, namespace, type, version, platform
	if len(found) != 1 {
		return p, fmt.Errorf("found %d packages next to it, expected one", len(found))
	}
	p.dir = filepath.Join(p.pluginDir, found[0])
	if p.hash, err = p.hashOnce(ctx, digest.Of(digest.StatDir(p.dir), digest.Stat(stamp))); err != nil {
		return p, err
	}
	p.platform = path.Base(found[0])
	release := path.Dir(found[0])
	if p.source, err = provider.ParseAddress(path.Dir(release), tool); err != nil {
		return p, err
	}
	p.version, err = provider.ParseVersion(path.Base(release))
	return p, err
}

// hashOnce returns the h1: checksum, and keeps it under an ID, because a large provider takes seconds.
func (p unpacked) hashOnce(ctx context.Context, id string) (string, error) {
	compute := func() ([]byte, error) {
		hash, err := p.hashChecked(ctx)
		return []byte(hash.String()), err
	}
	dir, err := cacheDir("checked-h1")
	if err != nil {
		hash, err := compute()
		return string(hash), err
	}
	hash, err := fsutil.Once(filepath.Join(dir, id), compute)
	return string(hash), err
}

func (p unpacked) hashChecked(ctx context.Context) (provider.Hash, error) {
	tail := filepath.Join(filepath.Dir(p.pluginDir), stage.ArchiveTail)
	if !fsutil.Exists(tail) { // on Windows
		return provider.HashDir(p.dir)
	}
	return provider.HashChecked(p.dir, tail, func(path string, seen io.Writer) ([]byte, error) {
		sum, _, err := checkpoint.Copy(ctx, seen, path)
		return sum, err
	})
}

// CheckPlatform fails if the tool, when it runs in dir, looks for the packages of another platform.
func (m Mirror) CheckPlatform(ctx context.Context, dir string) error {
	if len(m.packages) == 0 {
		return nil
	}
	return stage.CheckPlatform(ctx, string(m.tool), m.program, dir, m.packages[0].pluginDir)
}

// pluginDirs is never empty, because init would then query the registries.
func (m Mirror) pluginDirs() (dirs []string) {
	for _, p := range m.packages {
		dirs = append(dirs, filepath.ToSlash(p.pluginDir))
	}
	if len(dirs) == 0 {
		return []string{filepath.ToSlash(filepath.Dir(m.program))}
	}
	return dirs
}

// cacheDir creates a directory in the user's cache.
func cacheDir(name string) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	dir := filepath.Join(cache, "rules_tf_mirror", name)
	return dir, os.MkdirAll(dir, 0o700)
}

// LookPath finds a command as a shell would with the mirror's variables.
func (m Mirror) LookPath(name string) (string, error) {
	if name == string(m.tool) {
		return m.program, nil
	}
	path, err := exec.LookPath(name)
	if errors.Is(err, exec.ErrDot) { // the user's PATH says so
		return path, nil
	}
	return path, err
}
