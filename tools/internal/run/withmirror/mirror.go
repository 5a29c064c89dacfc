// Package withmirror gives the tool and the providers of a workspace to programs that run terraform or tofu themselves.
package withmirror

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/run/digest"
	"rules_tf_mirror/tools/internal/run/stage"
)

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
	id        string // changes when Bazel fetches it again
}

// Open finds the packages beside their stamps.
func Open(tool provider.Tool, program string, stamps []string) (m Mirror, err error) {
	m.tool = tool
	if m.program, err = filepath.Abs(program); err != nil {
		return Mirror{}, err
	}
	for _, stamp := range stamps {
		p, err := openPackage(stamp, tool)
		if err != nil {
			return Mirror{}, fmt.Errorf("%s: %w. To fetch the providers again, run: bazel clean --expunge", stamp, err)
		}
		m.packages = append(m.packages, p)
	}
	return m, nil
}

func openPackage(stamp string, tool provider.Tool) (p unpacked, err error) {
	if p.pluginDir, err = (stage.Package{Stamp: stamp}).PluginDir(); err != nil {
		return p, err
	}
	found, _ := fs.Glob(os.DirFS(p.pluginDir), "*/*/*/*/*") // host, namespace, type, version, platform
	if len(found) != 1 {
		return p, fmt.Errorf("found %d packages next to it, expected one", len(found))
	}
	p.dir = filepath.Join(p.pluginDir, found[0])
	p.id = digest.Of(p.dir, digest.Stat(stamp))
	p.platform = path.Base(found[0])
	release := path.Dir(found[0])
	if p.source, err = provider.ParseAddress(path.Dir(release), tool); err != nil {
		return p, err
	}
	p.version, err = provider.ParseVersion(path.Base(release))
	return p, err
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
