package root

import (
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/cliconfig"
	"rules_tf_mirror/tools/internal/lockfile"
	"rules_tf_mirror/tools/internal/provider"
	"rules_tf_mirror/tools/internal/stage"
)

const reattachVariable = "TF_REATTACH_PROVIDERS"

// providers says which packages a run may use.
type providers struct {
	pinned *lockfile.DependencyLock // the user's lock file
	// offered has one version of every provider in the mirror: the state may need some that the configuration does not.
	offered    map[provider.Address]*stage.Choice
	stateOnly  []provider.Address // as the last init has found
	overridden []provider.Address // by dev_overrides or TF_REATTACH_PROVIDERS
	locked     []lockfile.Locked  // in the lock file that terraform reads
}

func (r *run) selectProviders() (err error) {
	p := &providers{offered: map[provider.Address]*stage.Choice{}, overridden: r.overriddenProviders()}
	if r.providers = p; r.isStaged() {
		p.pinned, err = r.module.DeclaredLock()
	} else {
		p.pinned, err = lockfile.ReadDependencyLock(filepath.Join(r.dir, stage.LockFile), r.Tool)
	}
	if err != nil {
		return err
	}
	p.stateOnly = r.addresses(r.lastInit().StateOnly)
	var sources []string
	for _, pkg := range r.module.Mirror.Packages {
		sources = append(sources, pkg.Source)
	}
	all := slices.AppendSeq(r.addresses(sources), maps.Keys(r.config.Constraints))
	slices.SortFunc(all, provider.Address.Compare)
	for _, a := range slices.Compact(all) {
		constraint, required := r.config.Constraints[a]
		choice, problem := r.module.SelectPackage(a, constraint, p.pinned)
		if !required {
			choice = r.module.StatePackage(a, p.pinned)
		}
		if choice != nil {
			p.offered[a] = choice
		} else if required && !slices.Contains(p.overridden, a) {
			err = errors.Join(err, problem)
		}
	}
	return err
}

// addresses parses provider sources, and skips invalid ones.
func (r *run) addresses(sources []string) (all []provider.Address) {
	for _, source := range sources {
		if a, err := provider.ParseAddress(source, r.Tool); err == nil {
			all = append(all, a)
		}
	}
	return all
}

func (r *run) overriddenProviders() []provider.Address {
	attached, _ := attachedProviders()
	sources := slices.Sorted(maps.Keys(attached))
	if installation := cliconfig.Load(r.Tool, cliconfig.ThisSystem(os.Environ())).Installation; installation != nil {
		sources = append(sources, installation.DevOverrides...)
	}
	return r.addresses(sources)
}

func attachedProviders() (attached map[string]json.RawMessage, err error) {
	if text := os.Getenv(reattachVariable); text != "" {
		err = json.Unmarshal([]byte(text), &attached)
	}
	return attached, err
}

// pluginFlags make init install from the mirror alone.
func (r *run) pluginFlags() ([]flag, error) {
	flags := []flag{valueFlag("plugin-dir", r.shared("no-providers"))} // without any, init would query registries
	for _, a := range slices.SortedFunc(maps.Keys(r.providers.offered), provider.Address.Compare) {
		dir, err := r.providers.offered[a].PluginDir()
		if err != nil {
			return nil, err
		}
		flags = append(flags, valueFlag("plugin-dir", dir))
	}
	return flags, nil
}

// linkProviders installs the required packages as init does, and returns those that it has linked. init would hash each
// five times, and the command that starts a provider verifies it against the lock file anyway.
func (r *run) linkProviders() (linked []provider.Address) {
	for a := range r.config.Constraints {
		// init installs the others, as on Windows without symbolic links.
		if choice := r.providers.offered[a]; choice != nil && !slices.Contains(r.providers.overridden, a) && r.linkPackage(choice) == nil {
			linked = append(linked, a)
		}
	}
	return linked
}

func (r *run) linkPackage(choice *stage.Choice) error {
	mirror, err := choice.PluginDir()
	dir := platformDir(mirror, choice.Locked)
	if err != nil || dir == "" {
		return cmp.Or(err, fs.ErrNotExist)
	}
	link := filepath.Join(r.data(), "providers", relative(mirror, dir))
	if old, _ := os.Readlink(link); old == dir {
		return nil
	}
	_ = os.Remove(link) // a copy stays, and makes Symlink fail
	return errors.Join(os.MkdirAll(filepath.Dir(link), 0o755), os.Symlink(dir, link))
}

// lockedAddresses returns the providers of the lock file that terraform reads.
func (p *providers) lockedAddresses() (all []provider.Address) {
	for _, entry := range p.locked {
		all = append(all, entry.Provider)
	}
	return all
}

// uninstalled returns the locked providers that init has not installed.
func (r *run) uninstalled() (missing []provider.Address) {
	for _, entry := range r.providers.locked {
		if !exists(platformDir(filepath.Join(r.data(), "providers"), entry)) {
			missing = append(missing, entry.Provider)
		}
	}
	return missing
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

// reattached returns the variable that declares providers as managed elsewhere, so that terraform neither looks for
// their packages nor hashes them. It never connects to them. Besides the unused ones, there are two kinds:
//
//   - init would try to install a provider under development.
//   - Other commands want every provider of the lock file, even one that nothing uses. Plain init deletes such an
//     entry, but another target or workspace may need it.
func (r *run) reattached(line commandLine, unused []provider.Address) []string {
	attached, err := attachedProviders()
	absent := slices.DeleteFunc(r.uninstalled(), func(a provider.Address) bool { return slices.Contains(r.providers.overridden, a) })
	if line.command == "init" {
		absent = r.providers.overridden
	}
	if absent = slices.Concat(absent, unused); err != nil || len(absent) == 0 {
		return nil
	}
	all := map[string]json.RawMessage{}
	for _, a := range absent {
		all[a.String()] = json.RawMessage(`{"Protocol": "grpc", "Test": true, "Addr": {"Network": "unix", "String": "unused"}}`)
	}
	maps.Copy(all, attached)
	return []string{reattachVariable + "=" + encode(all)}
}
