package lock

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/resolve"
)

// dependencyLock is a .terraform.lock.hcl that a run brings up to date. It has the providers that the configuration in
// its folder requires and no other, because terraform init -lockfile=readonly wants exactly those.
type dependencyLock struct {
	path     string
	required map[provider.Address]provider.Constraint
	complete bool                     // required has everything; otherwise the file tells the rest
	file     *lockfile.DependencyLock // as it was
	entries  []lockfile.Locked        // as it is to be
}

// readConfigurations finds out what each dependency lock must have. One without a usable configuration is a problem,
// and the others go on.
func (r *run) readConfigurations() {
	for _, path := range r.DependencyLocks {
		c, err := config.Read(filepath.Dir(path), config.Options{
			Tool: r.Request.Tool, Base: filepath.Dir(r.Lockfile), DataDir: r.DataDir, Tests: true, Remote: r.Remote,
		})
		if err == nil {
			for _, call := range c.MissingLocal {
				err = errors.Join(err,
					fmt.Errorf("%s:%d: %s: there is no directory %s", call.File, call.Line, call.Address, call.Dir))
			}
		}
		if err != nil {
			r.report.problem("%s cannot be generated:\n%v", path, err)
			continue
		}
		r.report.Warnings = append(r.report.Warnings, c.Warnings...)
		for _, call := range c.MissingRemote {
			if r.Check == Write {
				r.report.warn("%s:%d: %s is not in MODULE.bazel, so the dependency lock file may lack its providers. Add a tf.module tag",
					call.File, call.Line, call.Address)
			}
		}
		r.dependencyLocks = append(r.dependencyLocks, &dependencyLock{
			path: path, required: c.Constraints, complete: len(c.MissingRemote)+len(c.Warnings) == 0,
		})
	}
}

// readDependencyLocks reads the files. One that cannot be read is a problem, and the others go on.
func (r *run) readDependencyLocks() {
	r.dependencyLocks = slices.DeleteFunc(r.dependencyLocks, func(d *dependencyLock) bool {
		var err error
		if d.file, err = lockfile.ReadDependencyLock(d.path, r.Request.Tool); err != nil {
			r.report.problem("%v", err)
			return true
		}
		r.report.Warnings = append(r.report.Warnings, d.file.Warnings...)
		return false
	})
}

// updateDependencyLocks works out what the files should hold. A version for which that fails has its error then. The
// entry of a provider with a failure stays as it is.
func (r *run) updateDependencyLocks(ctx context.Context) error {
	dir, err := os.MkdirTemp("", "tfmirror-lock-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	entries := r.entries()
	failed, users := r.failures(), map[*resolve.Release][]*dependencyLock{}
	for _, d := range r.dependencyLocks {
		if !d.complete {
			r.requireLocked(d, entries)
		}
		isComplete := true
		pinning := map[provider.Address]bool{} // may be the other tool's addresses, which stay until set replaces them
		published := r.lockBuilt(d)
		for _, a := range slices.SortedFunc(maps.Keys(published), provider.Address.Compare) {
			var release *resolve.Release
			if !failed[a.String()] {
				release = r.releaseFor(d, a, entries)
			}
			if release != nil {
				users[release] = append(users[release], d)
			}
			isComplete = isComplete && release != nil
			if old, found := d.file.Pin(a); found {
				pinning[old.Provider] = true
			}
		}
		for _, old := range d.file.Entries {
			// With a failure, what is not required may only be misspelled, and would lose its version.
			_, isBuilt := r.Built[old.Provider]
			if pinning[old.Provider] || !isComplete && !isBuilt {
				d.entries = append(d.entries, old)
			}
		}
	}
	for _, release := range r.result.Releases {
		if users[release] == nil {
			continue
		}
		hashes, err := r.hashes(ctx, release, users[release], dir)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err != nil {
			release.Err = err
			continue
		}
		for _, d := range users[release] {
			d.set(release, hashes)
		}
	}
	return nil
}

// requireLocked adds what the file says about the configuration: modules are often not installed in CI. What the
// configuration says itself counts instead where the file's constraint is out of date.
func (r *run) requireLocked(d *dependencyLock, entries []pin.Entry) {
	for _, old := range d.file.Entries {
		constraint, err := provider.ParseOptionalConstraint(old.Constraints)
		if err != nil {
			continue
		}
		decided := r.Versions[d.path][old.Provider.String()]
		version, _ := pin.ChooseAmong(entries, pin.OfProvider(old.Provider, constraint), decided, "")
		isCurrent := version != "" && cmp.Or(decided, version) == version
		if _, isRequired := d.required[old.Provider]; !isRequired || isCurrent {
			d.required[old.Provider] = constraint
		}
	}
}

// releaseOf returns a version of a provider, nil if nothing selects it.
func releaseOf(releases []*resolve.Release, a provider.Address, v provider.Version) *resolve.Release {
	for _, release := range releases {
		if release.Source == a && release.Version == v {
			return release
		}
	}
	return nil
}

// releaseFor returns the release that package pin gives a provider in a file. It is nil if MODULE.bazel lacks an entry, which it
// names then.
func (r *run) releaseFor(d *dependencyLock, a provider.Address, entries []pin.Entry) *resolve.Release {
	var locked string
	if old, found := d.file.Pin(a); found && !r.Upgrades(a) {
		locked = old.Version.String()
	}
	required, name := pin.OfProvider(a, d.required[a]), a.Short(r.Request.Tool)
	text, withholding := pin.ChooseAmong(entries, required, r.Versions[d.path][a.String()], locked)
	switch isLacking := withholding != nil || text == ""; {
	case isLacking && r.Request.MirrorJSON != "":
		r.report.problem("%s needs %s, which %s lacks. Run sync, or the lock target that has mirror_json",
			d.path, strings.TrimSpace(name+" "+cmp.Or(locked, required.Constraint)), r.Request.MirrorJSON)
	case withholding != nil:
		r.report.problem("%s has %s %s, and MODULE.bazel selects %s. To keep that version, add to mirror of "+
			"tf.download:\n    %q,\nTo upgrade: bazel run //:providers_lock -- --upgrade=%[2]s",
			d.path, name, locked, withholding.Version, name+":"+locked)
	case text == "":
		r.report.problem("%s: the configuration requires %s %s, and no entry in MODULE.bazel selects such a version.\n"+
			"Add this line to mirror of tf.download:\n    %q,",
			d.path, a, cmp.Or(required.Constraint, "in any version"), strings.TrimSuffix(name+":"+required.Constraint, ":"))
	}
	version, _ := provider.ParseVersion(text)
	return releaseOf(r.result.Releases, a, version)
}

// entries returns the resolved entries of providers.
func (r *run) entries() (entries []pin.Entry) {
	for _, e := range r.result.Entries {
		if e.Release != nil {
			entries = append(entries, pin.Entry{Requirement: pin.OfProvider(e.Address, e.Constraint), Version: e.Release.Version.String()})
		}
	}
	return entries
}

// find returns the file's entry of a version, which has no hashes if there is none.
func (d *dependencyLock) find(release *resolve.Release) lockfile.Locked {
	if old, _ := d.file.Find(release.Source); old.Version == release.Version {
		return old
	}
	return lockfile.Locked{}
}

// set puts a version in the place of the provider's old one. The tools keep hashes of schemes that they do not know.
func (d *dependencyLock) set(release *resolve.Release, hashes []provider.Hash) {
	hashes = slices.Clone(hashes)
	for _, hash := range d.find(release).Hashes {
		if !hash.Compared() {
			hashes = append(hashes, hash)
		}
	}
	replaced := []provider.Address{release.Source}
	if old, found := d.file.Pin(release.Source); found {
		if _, isRequired := d.required[old.Provider]; !isRequired { // the other tool's entry
			replaced = append(replaced, old.Provider)
		}
	}
	isOld := func(old lockfile.Locked) bool { return slices.Contains(replaced, old.Provider) }
	d.entries = append(slices.DeleteFunc(d.entries, isOld), lockfile.Locked{
		Provider: release.Source, Version: release.Version,
		Constraints: d.required[release.Source].Canonical(), Hashes: hashes,
	})
}

// noteMoves says which providers of a root module have another version than before.
func (r *run) noteMoves(d *dependencyLock) {
	root, err := filepath.Rel(filepath.Dir(r.Lockfile), filepath.Dir(d.path))
	if err != nil {
		root = filepath.Dir(d.path)
	}
	for _, entry := range d.entries {
		if old, found := d.file.Pin(entry.Provider); found && old.Version != entry.Version {
			name := filepath.ToSlash(root) + ": " + entry.Provider.Short(r.Request.Tool)
			r.report.Upgrades = append(r.report.Upgrades, Upgrade{name, old.Version.String(), entry.Version.String()})
		}
	}
}

// noteRemovals reports the entries that a file has lost.
func (r *run) noteRemovals(d *dependencyLock) {
	for _, old := range d.file.Entries {
		if slices.ContainsFunc(d.entries, func(entry lockfile.Locked) bool { return entry.Provider == old.Provider }) {
			continue
		}
		continues := func(entry lockfile.Locked) bool { // under the address of the other tool
			former, _ := d.file.Pin(entry.Provider)
			return former.Provider == old.Provider
		}
		if i := slices.IndexFunc(d.entries, continues); i >= 0 {
			r.report.warn("%s: replaced %s with %s, which is its address for %s", d.path, old.Provider, d.entries[i].Provider, r.Request.Tool)
		} else {
			r.report.warn("%s: removed %s %s, which the configuration in that directory does not require. "+
				"To keep it, restore the file and add the provider to required_providers", d.path, old.Provider, old.Version)
		}
	}
}

// compareDependencyLock notes where a file is not what it should be.
func (r *run) compareDependencyLock(d *dependencyLock) {
	for _, old := range d.file.Entries {
		if _, isRequired := d.required[old.Provider]; !isRequired {
			r.report.differ(d.path, old.Provider.String(), "- the whole block: the configuration does not require it")
		}
	}
	for _, entry := range d.entries {
		old, found := d.file.Find(entry.Provider)
		var lines []string
		if found && old.Version != entry.Version {
			lines = append(lines, "- version "+old.Version.String())
		}
		if old.Version != entry.Version {
			lines = append(lines, "+ version "+entry.Version.String()) // and all hashes
			old.Hashes, entry.Hashes = nil, nil
		}
		if old.Constraints != entry.Constraints {
			lines = append(lines, fmt.Sprintf("- constraints %q", old.Constraints),
				fmt.Sprintf("+ constraints %q", entry.Constraints))
		}
		for _, hash := range old.Hashes {
			if !slices.Contains(entry.Hashes, hash) {
				lines = append(lines, "- "+hash.String())
			}
		}
		for _, hash := range entry.Hashes {
			if !slices.Contains(old.Hashes, hash) {
				lines = append(lines, "+ "+hash.String())
			}
		}
		if len(lines) > 0 {
			r.report.differ(d.path, entry.Provider.String(), lines...)
		}
	}
}
