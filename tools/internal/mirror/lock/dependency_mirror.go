package lock

import (
	"context"
	"maps"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/resolve"
)

// Rule: the MirrorLock is one .terraform.lock.hcl with an entry for every provider of the manifest. It belongs to no directory, so its
// other entries stay. Only deprecated flags and attributes ask for it.

// updateMirrorLock reads the MirrorLock, and works out its entries.
func updateMirrorLock(ctx context.Context, job Job, found findings, h hasher, report *Report) (*dependencyLock, error) {
	file, err := lockfile.ReadDependencyLock(job.MirrorLock, job.Request.Tool)
	if err != nil {
		return nil, err
	}
	d := &dependencyLock{
		path: job.MirrorLock, file: file, entries: slices.Clone(file.Entries), required: map[provider.Address]provider.Constraint{},
	}
	for _, old := range file.Entries {
		d.required[old.Provider] = provider.Constraint{}
	}
	for _, release := range mirrorLockReleases(job, found, report) {
		d.required[release.Source] = constraintOf(release, found.Entries)
		var rewritten []*dependencyLock
		if rewritten, _, release.Err = h.admit(ctx, found, release, []*dependencyLock{d}); len(rewritten) > 0 {
			release.Err = h.setHashes(ctx, release, rewritten)
		}
	}
	return d, context.Cause(ctx)
}

// mirrorLockReleases returns one release of each provider that has no failure: its only release, or the one in MirrorLockVersions.
func mirrorLockReleases(job Job, found findings, report *Report) (releases []*resolve.Release) {
	candidates := map[provider.Address][]*resolve.Release{}
	for a := range job.MirrorLockVersions {
		candidates[a] = nil
	}
	for _, release := range found.Releases {
		if v, chosen := job.MirrorLockVersions[release.Source]; !chosen || v == release.Version {
			candidates[release.Source] = append(candidates[release.Source], release)
		}
	}
	failed := found.failedSources()
	for _, a := range slices.SortedFunc(maps.Keys(candidates), provider.Address.Compare) {
		switch selected := candidates[a]; {
		case failed[a.String()]:
		case len(selected) == 0:
			report.problem("%s: lock_file_versions names %s %s, which no requirement selects", job.MirrorLock, a, job.MirrorLockVersions[a])
		case len(selected) > 1:
			report.problem("%s can hold only one version of %s. Choose it with lock_file_versions = {%[2]q: %[3]q} or "+
				"--dependency-lock-provider=%[2]s:%[3]s", job.MirrorLock, a, selected[0].Version)
		default:
			releases = append(releases, selected[0])
		}
	}
	return releases
}

// constraintOf combines the constraints of the entries that select a version.
func constraintOf(release *resolve.Release, entries []*resolve.Entry) provider.Constraint {
	var texts []string
	for _, e := range entries {
		if e.Release == release && e.Constraint.String() != "" {
			texts = append(texts, e.Constraint.String())
		}
	}
	c, _ := provider.ParseOptionalConstraint(strings.Join(texts, ", ")) // each was parsed before
	return c
}
