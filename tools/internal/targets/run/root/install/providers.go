// Package install puts into a working directory what `terraform init` would download: providers with their dependency
// lock file, and remote modules.
package install

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/cliconfig"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/xslices"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
	"rules_tf_mirror/tools/internal/targets/run/root/workdir"
	"rules_tf_mirror/tools/internal/targets/run/staging"
)

// Providers says which packages a run may use.
type Providers struct {
	t        *target.Root
	dir      workdir.Dir
	required map[provider.Address]provider.Constraint
	pinned   *lockfile.DependencyLock // the user's lock file
	notice   string                   // why the file in the module's directory does not count, until WriteLock has said it
	// offered has one version of every provider in the mirror: the state may need some that the configuration does not.
	offered map[provider.Address]*staging.Choice
	locked  []lockfile.Locked // in the lock file that terraform reads, after WriteLock

	isGenerated bool // that file has the mark
	isRewritten bool // by this run
	isWithheld  bool // see IsLockWithheld

	KeepsLock bool // WriteLock must not create or change a lock file in the checkout

	Overridden []provider.Address // by dev_overrides or TF_REATTACH_PROVIDERS
}

// SelectProviders chooses a package for each provider.
func SelectProviders(
	ctx context.Context, t *target.Root, dir workdir.Dir, required map[provider.Address]provider.Constraint,
) (*Providers, error) {
	pinned, notice, err := readLock(ctx, t, dir)
	if err != nil {
		return nil, err
	}
	p := &Providers{t: t, dir: dir, required: required, pinned: pinned, notice: notice, offered: map[provider.Address]*staging.Choice{}}
	p.Overridden = overridden(t)
	var problems []error
	for _, a := range slices.SortedFunc(maps.Keys(required), provider.Address.Compare) {
		if choice, err := t.Contents.SelectPackage(a, required[a], pinned); choice != nil {
			p.offered[a] = choice
		} else if !p.isOverridden(a) {
			problems = append(problems, err)
		}
	}
	for _, pkg := range t.Contents.Mirror.Packages {
		a, err := provider.ParseAddress(pkg.Source, t.Tool)
		if err != nil || p.isRequired(a) {
			continue
		}
		if choice := t.Contents.StatePackage(a, pinned); choice != nil {
			p.offered[a] = choice
		}
	}
	for a, choice := range p.offered {
		if choice.IsBuilt() { // checksums would change with each build
			p.pinned = p.pinned.WithBuilt(a, choice.Locked.Version, t.Tool)
		}
	}
	return p, errors.Join(problems...)
}

func (p *Providers) isRequired(a provider.Address) bool {
	_, required := p.required[a]
	return required
}

func (p *Providers) isOverridden(a provider.Address) bool { return slices.Contains(p.Overridden, a) }

func overridden(t *target.Root) []provider.Address {
	sources := tfcli.Reattached(t.Environ.Get(tfcli.ReattachVariable))
	if installation := cliconfig.Load(t.Tool, cliconfig.ThisSystem(t.Environ)).Installation; installation != nil {
		sources = append(sources, installation.DevOverrides...)
	}
	return provider.ValidAddresses(sources, t.Tool)
}

// StateOnly returns the available providers that a state needs, and the configuration does not.
func (p *Providers) StateOnly(state tfcli.State) (sources []string) {
	for _, a := range provider.ValidAddresses(state.Providers(), p.t.Tool) {
		if !p.isRequired(a) && p.offered[a] != nil {
			sources = append(sources, a.String())
		}
	}
	return sources
}

// Stamps returns a file in the repository of each package that a run may use.
func (p *Providers) Stamps() (files []string) {
	for _, choice := range p.offered {
		if !choice.IsBuilt() {
			files = append(files, choice.Stamp)
		}
	}
	return files
}

// InitFlags make init install from the mirror alone.
func (p *Providers) InitFlags() ([]tfcli.Flag, error) {
	flags := []tfcli.Flag{tfcli.Option("plugin-dir", p.t.Store.EmptyMirror())} // without any, init would query registries
	for _, a := range slices.SortedFunc(maps.Keys(p.offered), provider.Address.Compare) {
		dir, err := p.offered[a].PluginDir()
		if err != nil {
			return nil, err
		}
		flags = append(flags, tfcli.Option("plugin-dir", dir))
	}
	return flags, nil
}

// CheckPlatform stops if the tool would not find the packages. init does not notice, since it never looks for those of Link.
func (p *Providers) CheckPlatform(ctx context.Context) error {
	if !p.t.HasLocalTool {
		return nil
	}
	for a := range p.required {
		if !p.isOverridden(a) {
			mirror, err := p.offered[a].PluginDir()
			if err != nil {
				return err
			}
			return stage.CheckPlatform(ctx, string(p.t.Tool), p.t.Program, p.dir.Path(), mirror) // all have one platform
		}
	}
	return nil
}

// Link installs the required packages as init does, and returns those that it has linked. init would hash each five
// times, and the command that starts a provider verifies it against the lock file anyway.
func (p *Providers) Link() (linked []provider.Address) {
	for a := range p.required {
		// init installs the others, as on Windows without symbolic links.
		if !p.isOverridden(a) && p.linkPackage(p.offered[a]) == nil {
			linked = append(linked, a)
		}
	}
	return linked
}

func (p *Providers) linkPackage(choice *staging.Choice) error {
	mirror, err := choice.PluginDir()
	if err != nil {
		return err
	}
	dir := platformDir(mirror, choice.Locked)
	if dir == "" {
		return fs.ErrNotExist
	}
	return fsutil.LinkDir(dir, p.t.Store.Data("providers", fsutil.Relative(mirror, dir)))
}

// Locked returns the providers of the lock file that terraform reads.
func (p *Providers) Locked() (all []provider.Address) {
	return xslices.Map(p.locked, func(entry lockfile.Locked) provider.Address { return entry.Provider })
}

// Uninstalled returns the locked providers that init has not installed.
func (p *Providers) Uninstalled() (missing []provider.Address) {
	for _, entry := range p.locked {
		if !fsutil.Exists(p.installedDir(entry)) {
			missing = append(missing, entry.Provider)
		}
	}
	return missing
}

// Absent returns the providers whose packages a command must not look for:
//
//   - init would try to install a provider under development.
//   - Other commands want every provider of the lock file, even one that nothing uses. Plain init deletes such an
//     entry, but another target or workspace may need it.
func (p *Providers) Absent(command string) []provider.Address {
	if command == "init" {
		return p.Overridden
	}
	return slices.DeleteFunc(p.Uninstalled(), p.isOverridden)
}

// platformDir returns the directory of a package in an unpacked mirror for one platform. It is empty if there is none.
func platformDir(mirror string, entry lockfile.Locked) string {
	dir := filepath.Join(mirror, entry.Provider.String(), entry.Version.String())
	entries, _ := os.ReadDir(dir)
	for _, platform := range entries {
		if !platform.Type().IsRegular() { // tofu keeps a file lock beside it
			return filepath.Join(dir, platform.Name())
		}
	}
	return ""
}
