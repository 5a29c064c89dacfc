package lock

import (
	"context"
	"maps"
	"os"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/resolve"
)

// mirrorLocks returns MirrorLock as a list of at most one path.
func (o Options) mirrorLocks() []string {
	if o.MirrorLock == "" {
		return nil
	}
	return []string{o.MirrorLock}
}

// updateMirrorLock works out the dependency lock that has every provider of the manifest. Its other entries stay.
func (r *run) updateMirrorLock(ctx context.Context) error {
	if r.MirrorLock == "" {
		return nil
	}
	file, err := lockfile.ReadDependencyLock(r.MirrorLock, r.Request.Tool)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "tfmirror-lock-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	d := &dependencyLock{
		path: r.MirrorLock, file: file, entries: slices.Clone(file.Entries), required: map[provider.Address]provider.Constraint{},
	}
	for _, old := range file.Entries {
		d.required[old.Provider] = provider.Constraint{}
	}
	for _, release := range r.mirrorLockReleases() {
		var hashes []provider.Hash
		if hashes, release.Err = r.hashes(ctx, release, []*dependencyLock{d}, dir); release.Err == nil {
			d.required[release.Source] = r.constraintOf(release)
			d.set(release, hashes)
		}
	}
	r.dependencyLocks = append(r.dependencyLocks, d)
	return context.Cause(ctx)
}

// mirrorLockReleases returns the only or the chosen version of each provider that has no failure.
func (r *run) mirrorLockReleases() (releases []*resolve.Release) {
	candidates := map[provider.Address][]*resolve.Release{}
	for a := range r.MirrorLockVersions {
		candidates[a] = nil
	}
	for _, release := range r.result.Releases {
		if v, chosen := r.MirrorLockVersions[release.Source]; !chosen || v == release.Version {
			candidates[release.Source] = append(candidates[release.Source], release)
		}
	}
	failed := r.failures()
	for _, a := range slices.SortedFunc(maps.Keys(candidates), provider.Address.Compare) {
		switch found := candidates[a]; {
		case failed[a.String()]:
		case len(found) == 0:
			r.report.problem("%s: lock_file_versions names %s %s, which no entry selects", r.MirrorLock, a, r.MirrorLockVersions[a])
		case len(found) > 1:
			r.report.problem("%s can hold only one version of %s. Choose it with lock_file_versions = {%[2]q: %[3]q} or "+
				"--dependency-lock-provider=%[2]s:%[3]s", r.MirrorLock, a, found[0].Version)
		default:
			releases = append(releases, found[0])
		}
	}
	return releases
}

// constraintOf combines the constraints of the entries that select a version.
func (r *run) constraintOf(release *resolve.Release) provider.Constraint {
	var texts []string
	for _, e := range r.result.Entries {
		if e.Release == release && e.Constraint.String() != "" {
			texts = append(texts, e.Constraint.String())
		}
	}
	c, _ := provider.ParseOptionalConstraint(strings.Join(texts, ", ")) // each was parsed before
	return c
}
