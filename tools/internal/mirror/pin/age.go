package pin

import (
	"cmp"
	"path"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/mirror/source"
)

// Under minimum_release_age, the newest version of a requirement is the newest that is old enough; package source finds it. This file
// keeps that from taking away a version that is locked already.

// Releases describes the listed versions of a requirement. current is the locked version, and may be empty.
func (r Requirement) Releases(listed []string, current string) source.Releases {
	return source.Releases{
		Subject: r.Kind, Source: r.Source, Constraint: r.Constraint, Listed: listed, Newest: r.Newest, Current: r.Newest(only(current)),
	}
}

// noteCurrent notes the version that one user of a requirement has without the registry. The lowest counts, so that prod still waits for
// a young release that dev has taken by name.
func (c *Catalog) noteCurrent(r Requirement, version string) {
	if lowest, isNoted := c.current[r.Key()]; !isNoted || compareVersions(version, lowest) < 0 {
		c.current[r.Key()] = version
	}
}

// noteWaiting remembers the releases that the last queries have passed over.
func (c *Catalog) noteWaiting() {
	for _, wait := range c.Source.Waiting() {
		c.waiting.add(wait.Source, wait.Version)
	}
}

// wouldGoBack reports whether the newest version of a requirement is older than a locked one only because releases wait.
func (a Answers) wouldGoBack(r Requirement, locked string) bool {
	newest := a.published[r.Key()]
	return r.Newest(a.waiting[r.Source]) != "" && newest != "" && r.Allows(locked) && compareVersions(newest, locked) < 0
}

// RootsWaitingFor returns a value of --root for each target that a failed requirement leaves without a version.
func (p *Plan) RootsWaitingFor(f Failure) (roots []string) {
	for _, t := range filter(p.Targets, (*Target).hasConfig) {
		lacksProvider := slices.ContainsFunc(p.Versions[t], func(use Use) bool { return use.hasFailed && use.joint == f.Requirement })
		lacksModule := slices.ContainsFunc(t.Config.Calls, func(call config.RemoteCall) bool {
			return call.Found == nil && ParseModule(call.Source, call.Version, p.Now.Tool) == f.Requirement
		})
		if (lacksProvider || lacksModule) && !p.HandWritten {
			roots = append(roots, cmp.Or(t.Label, "/"+path.Join("/", t.LockDir())))
		}
	}
	slices.Sort(roots)
	return slices.Compact(roots)
}
