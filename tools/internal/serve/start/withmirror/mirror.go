// Package withmirror gives the tool and the providers of a workspace to programs that run terraform or tofu themselves.
package withmirror

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"

	"golang.org/x/sync/errgroup"

	"rules_tf_mirror/tools/internal/serve/onpath"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/serve/packages/unpacked"
	"rules_tf_mirror/tools/internal/serve/wrapper"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/xslices"
)

const refetchAdvice = "To fetch the providers again, run: bazel fetch --force "

// Mirror is the tool and the providers that Bazel has fetched.
type Mirror struct {
	settings wrapper.Settings
	wrapper  string   // absolute, alone in its directory, and named after the tool
	shims    []string // likewise, for Terragrunt and TFLint
	packages []unpacked.Package
}

// Open finds the unpacked packages beside their stamp files, and installs the wrapper and the shims. It fails if a package has changed
// since Bazel unpacked it, because init would accept its hash.
func Open(ctx context.Context, settings wrapper.Settings, stamps []string) (m Mirror, err error) {
	if !settings.IsToolStored() { // a link in a restored store may lead anywhere
		if settings.Program, err = lastingPath(settings.Program); err != nil {
			return Mirror{}, err
		}
	}
	if settings.EmptyDir, err = onpath.EmptyDir(); err != nil {
		return Mirror{}, onpath.CannotInstall(err)
	}
	if m.packages, err = openPackages(ctx, settings, stamps); err != nil {
		return Mirror{}, err
	}
	m.packages = slices.DeleteFunc(m.packages, func(p unpacked.Package) bool { // Bazel has unpacked those that OnlyRecorded refuses
		isSame := func(r stage.Refusal) bool { return r.Version == p.Version.String() }
		return slices.ContainsFunc(settings.Mirror.Distrusted(p.Source), isSame)
	})
	if settings.Fetcher() == nil {
		settings.Mirror.Packages = describe(m.packages, settings.Mirror.Packages)
	}
	m.settings = settings
	if m.wrapper, err = settings.Install(); err != nil {
		return Mirror{}, onpath.CannotInstall(err)
	}
	if m.shims, err = installShims(settings); err != nil {
		return Mirror{}, onpath.CannotInstall(err)
	}
	return m, nil
}

// lastingPath returns the absolute path of program with its symbolic links resolved. That leads out of the runfiles, where a build with
// another //tf:version would change the Terraform of an open shell. A link to a binary of another name is not resolved, because a version
// manager's shim needs the name.
func lastingPath(program string) (string, error) {
	program, err := filepath.Abs(program)
	if err != nil {
		return "", err
	}
	if target := fsutil.RealPath(program); filepath.Base(target) == filepath.Base(program) {
		return target, nil
	}
	return program, nil
}

// ParseIndex parses text, the index of a tf_mirror target, and gives each module the real path of its archive. archives are in the order of
// the index's modules. file is only named in errors.
func ParseIndex(file string, text []byte, archives []string) (index stage.Mirror, err error) {
	if err := json.Unmarshal(text, &index); err != nil {
		return index, fmt.Errorf("%s: %w", file, err)
	}
	if len(archives) != len(index.Modules) {
		return index, fmt.Errorf("%s has %d modules, but the target has %d archives", file, len(index.Modules), len(archives))
	}
	for i, archive := range archives {
		if archive, err = filepath.Abs(archive); err != nil {
			return index, err
		}
		index.Modules[i].Archive = fsutil.RealPath(archive) // the next build may change the runfiles
	}
	return index, nil
}

// describe returns a stage.Package with its stamp for each unpacked package. If indexed has the same source and version, the result has
// that element's checksums.
func describe(packages []unpacked.Package, indexed []stage.Package) (described []stage.Package) {
	for _, p := range packages {
		pkg := stage.Package{Source: p.Source.String(), Version: p.Version.String()}
		isSame := func(other stage.Package) bool { return other.Source == pkg.Source && other.Version == pkg.Version }
		if i := slices.IndexFunc(indexed, isSame); i >= 0 {
			pkg = indexed[i]
		}
		pkg.Stamp = p.Stamp
		described = append(described, pkg)
	}
	return described
}

// openPackages returns the unpacked package beside each stamp, in the same order. It checks their files in parallel, and fails if a package
// is missing or has changed.
func openPackages(ctx context.Context, settings wrapper.Settings, stamps []string) ([]unpacked.Package, error) {
	packages := make([]unpacked.Package, len(stamps))
	var group errgroup.Group
	group.SetLimit(runtime.NumCPU())
	for i, stamp := range stamps {
		group.Go(func() (err error) {
			if packages[i], err = unpacked.Find(stamp, settings.Tool); err == nil {
				_, err = packages[i].Hash(ctx)
			}
			if err != nil {
				return fmt.Errorf("%s: %w.\n%s", stamp, err, refetchAdvice+hub.Label("with_mirror"))
			}
			return nil
		})
	}
	return packages, group.Wait()
}

// CheckPlatform fails if the tool, when it runs in dir, looks for the packages of another platform.
func (m Mirror) CheckPlatform(ctx context.Context, dir string) error {
	if len(m.packages) == 0 {
		return nil
	}
	return stage.CheckPlatform(ctx, string(m.settings.Tool), m.settings.Program, dir, m.packages[0].PluginDir)
}

// pluginDirs returns the directories for init's -plugin-dir flags, one for each package. Without packages it returns EmptyDir, because init
// would otherwise query the registries.
func (m Mirror) pluginDirs() (dirs []string) {
	dirs = xslices.Map(m.packages, func(p unpacked.Package) string { return filepath.ToSlash(p.PluginDir) })
	if len(dirs) == 0 {
		return []string{filepath.ToSlash(m.settings.EmptyDir)}
	}
	return dirs
}

// binDirs returns the directories of the wrapper and then of the shims, which go in front of PATH in this order.
func (m Mirror) binDirs() []string {
	dirs := []string{filepath.Dir(m.wrapper)}
	for _, shim := range m.shims {
		dirs = append(dirs, filepath.Dir(shim))
	}
	return dirs
}

// Program returns the path of the wrapper or the shim with this name, such as terraform or terragrunt.
func (m Mirror) Program(name string) (path string, found bool) {
	if name == string(m.settings.Tool) {
		return m.wrapper, true
	}
	if i := slices.IndexFunc(m.shims, func(shim string) bool { return programName(shim) == name }); i >= 0 {
		return m.shims[i], true
	}
	return "", false
}

// LookPath returns the path of a command as a shell with the mirror's variables would find it: the wrapper or a shim, or else a program on
// PATH.
func (m Mirror) LookPath(name string) (string, error) {
	if path, found := m.Program(name); found {
		return path, nil
	}
	path, err := exec.LookPath(name)
	if errors.Is(err, exec.ErrDot) { // the user's PATH says so
		return path, nil
	}
	return path, err
}
