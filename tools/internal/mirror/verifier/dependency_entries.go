package verifier

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/resolve"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/hub"
)

// Rule: each required provider gets the version that package pin has chosen for the file, if that version is verified. If the provider has
// failed instead, its entry stays as it is.
//
// For example, a file has widget 1.0.0 and gadget 1.0.0, and both are upgraded. If gadget's registry is down, only widget's entry changes.

// updateEntries works out the entries of the files. It first collects the files that use each release, so that the hashes of a release are
// found once. A release whose hashes fail gets that error.
func updateEntries(ctx context.Context, job Job, found findings, h hasher, files []*dependencyLock, report *Report) error {
	entries, failed := found.selections(), found.failedSources()
	users := map[*resolve.Release][]*dependencyLock{}
	for _, d := range files {
		if d.isOnlyCompared {
			for _, old := range d.file.Entries {
				if release := found.release(old.Provider, d.planned[old.Provider.String()]); found.isVerified(release) {
					users[release] = append(users[release], d)
				}
			}
			continue
		}
		if d.isOfUnit {
			d.requirePlanned(job.Request.Tool)
		} else if !d.isComplete {
			d.requireLocked(entries)
		}
		published := d.lockBuilt(job.Built, report)
		hasAllReleases := true
		for _, a := range published {
			var release *resolve.Release
			hasFailure := failed[a.String()] || job.Decisions.HasFailure(a.String())
			if !hasFailure || found.isVerified(found.release(a, d.planned[a.String()])) {
				release = d.releaseFor(a, job, found, entries, report)
			}
			if release != nil {
				users[release] = append(users[release], d)
			} else {
				hasAllReleases = false
			}
		}
		d.keepOld(published, hasAllReleases, job.Built)
		for _, old := range d.keepForState(job.StateEntries[fsutil.Canonical(d.path)]) {
			if release := found.release(old.Provider, old.Version.String()); found.isVerified(release) {
				users[release] = append(users[release], d)
			}
		}
	}
	for _, release := range found.Releases {
		if users[release] != nil || found.isVerified(release) {
			release.Err = h.update(ctx, found, release, users[release])
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
	}
	for _, d := range files {
		if job.Prune && !job.SparedLocks[fsutil.Canonical(d.path)] {
			h.prune(found, d)
		}
		d.leaveContradicted(h.contradictedByH1)
	}
	return nil
}

// requireLocked completes the requirements from the file's entries, for a configuration whose modules could not all be read. That is common
// in CI, where modules are not installed. If the file's constraint is outdated, the constraint that could be read wins.
func (d *dependencyLock) requireLocked(entries []pin.Entry) {
	for _, old := range d.file.Entries {
		constraint, err := provider.ParseOptionalConstraint(old.Constraints)
		if err != nil {
			continue
		}
		planned := d.planned[old.Provider.String()]
		version := pin.ForLockFile(pin.OfProvider(old.Provider, constraint), entries, planned, "")
		isCurrent := version != "" && cmp.Or(planned, version) == version
		if _, isRequired := d.required[old.Provider]; !isRequired || isCurrent {
			d.required[old.Provider] = constraint
		}
	}
}

// requirePlanned completes the requirements of a Terragrunt unit from the chosen versions. The file's constraint stays as long as its
// version does, because the constraint may have conditions that only Terragrunt can evaluate.
func (d *dependencyLock) requirePlanned(tool provider.Tool) {
	for source, planned := range d.planned {
		a, _ := provider.ParseAddress(source, tool)
		version, _ := provider.ParseVersion(planned)
		old, _ := d.file.Pin(a)
		recorded, err := provider.ParseOptionalConstraint(old.Constraints)
		_, isRead := d.required[a]
		switch {
		case err == nil && recorded.Allows(version) && (old.Version == version || !isRead):
			d.required[a] = recorded
		case !isRead:
			d.required[a] = provider.Any.Naming(planned)
		}
	}
}

// releaseFor returns the release that package pin gives a provider in the file. If the manifest lacks that release, it returns nil, and
// reports a problem.
func (d *dependencyLock) releaseFor(a provider.Address, job Job, found findings, entries []pin.Entry, report *Report) *resolve.Release {
	// A unit may keep a version that the manifest lacks, because a constraint that could not be read may allow no other.
	if planned := d.planned[a.String()]; d.isOfUnit && found.release(a, planned) == nil {
		if old, _ := d.file.Pin(a); old.Version.String() == planned {
			return nil
		}
	}
	var locked string
	if old, isLocked := d.file.Pin(a); isLocked && !job.Decisions.LeavesLockFiles(a.String()) {
		locked = old.Version.String()
	}
	required, name := pin.OfProvider(a, d.required[a]), a.Short(job.Request.Tool)
	version := pin.ForLockFile(required, entries, d.planned[a.String()], locked)
	if release := found.release(a, version); release != nil {
		return release
	}
	withholding := slices.IndexFunc(entries, func(e pin.Entry) bool { return e.Source == required.Source && e.Allows(version) })
	switch {
	case job.Request.MirrorJSON != "":
		report.problem("%s needs %s, which %s lacks. Run the tf_providers_lock that has mirror_json",
			d.path, strings.TrimSpace(name+" "+cmp.Or(locked, required.Constraint)), job.Request.MirrorJSON)
	case withholding >= 0:
		report.problem("%s has %s %s, and MODULE.bazel selects %s. To keep that version, add to mirror of "+
			"tf.download:\n    %q,\nTo upgrade: %s",
			d.path, name, locked, entries[withholding].Version, name+":"+locked, hub.LockCommand("--upgrade="+name))
	default:
		report.problem("%s: the configuration requires %s %s, and no requirement in MODULE.bazel selects such a version.\n"+
			"Add this line to mirror of tf.download:\n    %q,",
			d.path, a, cmp.Or(required.Constraint, "in any version"), strings.TrimSuffix(name+":"+required.Constraint, ":"))
	}
	return nil
}

// keepOld copies the file's entries for the required providers, until set replaces them. Those entries may have the other tool's addresses.
// If a required provider has no release, the file's other entries stay too: the requirement may be a misspelling of one of them, which
// would lose its version.
func (d *dependencyLock) keepOld(published []provider.Address, hasAllReleases bool, built config.BuiltProviders) {
	isPinning := map[provider.Address]bool{}
	for _, a := range published {
		if old, found := d.file.Pin(a); found {
			isPinning[old.Provider] = true
		}
	}
	for _, old := range d.file.Entries {
		_, isBuilt := built[old.Provider]
		if mayBeMisspelled := !hasAllReleases && !isBuilt; isPinning[old.Provider] || mayBeMisspelled {
			d.entries = append(d.entries, old)
		}
	}
}
