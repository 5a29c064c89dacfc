package verifier

import (
	"context"
	"slices"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/resolve"
)

// A *dependency lock* is a .terraform.lock.hcl. The dependency*.go files maintain those files, and the hash/ facts, which keep their h1:
// hashes. They write no other fact.
//
// Rule: a file lists exactly the providers that its directory requires or that its state may need, because a read-only init accepts nothing
// else. Each entry has the chosen version and its verified hashes. The steps are:
//
//  1. dependency_read.go reads each file, and what its directory requires.
//  2. dependency_entries.go gives each required provider its version.
//  3. dependency_checksums.go refuses a version that the file's checksums contradict.
//  4. dependency_hashes.go gives the other entries their hashes.
//  5. edits.go returns the edit of the file. In a check, dependency_report.go returns the differences instead.

// dependencyLock is one .terraform.lock.hcl, as it is and as it should be.
type dependencyLock struct {
	path    string
	file    *lockfile.DependencyLock // as it was read
	entries []lockfile.Locked        // as they should be

	planned        map[string]string // the versions that package pin has chosen, by source
	required       map[provider.Address]provider.Constraint
	isComplete     bool // the whole configuration could be read; otherwise the file's entries supply the other requirements
	isOfUnit       bool // the file belongs to a Terragrunt unit, so the planned versions supply the other requirements
	isOnlyCompared bool // the run compares the file's checksums, and rewrites only the entries of superseded releases

	stateEntries []lockfile.Locked  // the entries that only a state may need
	contradicted []*resolve.Release // the releases that the file's checksums contradict
	superseded   []*resolve.Release // the contradicted releases whose checksums the exception "changed" lets the run replace
}

// updateDependencyLocks works out the entries of the files. It returns the files that are to be written or compared.
// It also changes found: the h1: hashes become facts there, and a release that fails here gets its error.
func (v *Verifier) updateDependencyLocks(
	ctx context.Context, job Job, known factSets, found findings, files []*dependencyLock, report *Report,
) ([]*dependencyLock, error) {
	h := hasher{
		job: job, known: known, facts: found.Facts, report: report, contradictedByH1: v.contradictedByH1,
		downloader: downloader{job.Source, job.Progress, v.scratch, &v.h1Hashes},
	}
	files = append(files, readComparedLocks(job)...)
	if err := updateEntries(ctx, job, found, h, files, report); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(files, func(d *dependencyLock) bool { return d.isOnlyCompared && len(d.superseded) == 0 }), nil
}

// find returns the file's entry for a release. It returns an empty entry if the file lacks the provider, or has another version.
func (d *dependencyLock) find(release *resolve.Release) lockfile.Locked {
	if old, _ := d.file.Find(release.Source); old.Version == release.Version {
		return old
	}
	return lockfile.Locked{}
}

// set replaces a provider's entry with a release and its hashes. It keeps the hashes of unknown schemes, as Terraform does.
func (d *dependencyLock) set(release *resolve.Release, hashes []provider.Hash) {
	hashes = slices.Clone(hashes)
	for _, hash := range d.find(release).Hashes {
		if !hash.Compared() {
			hashes = append(hashes, hash)
		}
	}
	replaced := []provider.Address{release.Source}
	if old, found := d.file.Pin(release.Source); found {
		if _, isRequired := d.required[old.Provider]; !isRequired { // the other tool has written this entry
			replaced = append(replaced, old.Provider)
		}
	}
	isOld := func(old lockfile.Locked) bool { return slices.Contains(replaced, old.Provider) }
	d.entries = append(slices.DeleteFunc(d.entries, isOld), lockfile.Locked{
		Provider: release.Source, Version: release.Version,
		Constraints: d.required[release.Source].Canonical(), Hashes: hashes,
	})
}
