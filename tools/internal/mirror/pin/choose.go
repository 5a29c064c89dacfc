// Package pin decides which versions of providers and remote modules each root module uses.
//
// Choose is the rule. A Planner applies it to every Target of a workspace, given the State of the working tree and of
// the sides of a Merge, and derives the Mirror that holds those versions. This package writes no file.
package pin

import (
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
)

// Kind is a provider, a remote module or a tool.
type Kind = fact.Subject

// The values of Kind.
const (
	Provider = fact.OfProvider
	Module   = fact.OfModule
	Tool     = fact.OfTool
)

// Requirement is a constraint on a source.
type Requirement struct {
	Kind       Kind
	Source     string // with its host and without a subdirectory, or the name of a tool
	Constraint string // empty: any release
}

// OfProvider returns the requirement for a provider.
func OfProvider(a provider.Address, c provider.Constraint) Requirement {
	return Requirement{Provider, a.String(), c.Canonical()}
}

// Newest returns the newest allowed version, or "".
func (r Requirement) Newest(versions []string) string {
	if len(versions) == 0 {
		return ""
	}
	if r.Kind == Module {
		newest, _ := module.Select(versions, r.Constraint) // an invalid constraint allows nothing
		return newest
	}
	c, err := provider.ParseOptionalConstraint(r.Constraint)
	if selection := provider.Select(versions, c); err == nil && selection.OK {
		return selection.Version.String()
	}
	return ""
}

// Allows reports whether the constraint allows a version.
func (r Requirement) Allows(version string) bool { return r.Newest(only(version)) != "" }

// exact returns the version that the constraint names, if it needs no fact to select it. Those of modules always do.
func (r Requirement) exact() string {
	c, _ := provider.ParseOptionalConstraint(r.Constraint)
	if version, ok := c.Exact(); ok && r.Kind != Module {
		return version.String()
	}
	return ""
}

// Candidates are the versions that a root module could use, in order of precedence.
type Candidates struct {
	Requested []string // by --upgrade
	LockFile  []string // in its .terraform.lock.hcl
	Pinned    []string // that it has had
	Inherited []string // of the other roots of its module
	Entries   []Entry  // of the mirror, for a target that records no pin
	Workspace []string // locked already
	Published []string // in the registry
}

// Origin is the field of Candidates that a version came from.
type Origin int

// The values of Origin, in order of precedence.
const (
	Requested Origin = iota
	LockFile
	Pinned
	Inherited
	Entries
	Workspace
	Published
	Nowhere
)

// Choose returns the newest allowed version among the first candidates that have one. Sync, the lock target, tests and
// plans all choose with it.
func Choose(r Requirement, c Candidates) (string, Origin) {
	tiers := [][]string{c.Requested, c.LockFile, c.Pinned, c.Inherited, r.meantFor(c.Entries), c.Workspace, c.Published}
	for origin, versions := range tiers {
		if version := r.Newest(versions); version != "" {
			return version, Origin(origin)
		}
	}
	return "", Nowhere
}

// meantFor returns the versions of the entries that serve a requirement. The entry of a provider does if all its
// conditions are among the required ones, so that the entry for another root does not upgrade this one.
func (r Requirement) meantFor(entries []Entry) (versions []string) {
	for _, e := range entries {
		if e.Source != r.Source || e.Version == "" {
			continue
		}
		if e.Constraint == r.Constraint || r.Kind == Provider && includes(r.Constraint, e.Constraint) {
			versions = append(versions, e.Version)
		}
	}
	return versions
}

func includes(whole, part string) bool {
	a, errWhole := provider.ParseOptionalConstraint(whole)
	b, errPart := provider.ParseOptionalConstraint(part)
	return errWhole == nil && errPart == nil && a.Includes(b)
}

// only returns a list of one version, or none for "".
func only(version string) []string {
	if version == "" {
		return nil
	}
	return []string{version}
}

// common returns the versions that are in both lists.
func common(a, b []string) []string {
	return slices.DeleteFunc(slices.Clone(a), func(version string) bool { return !slices.Contains(b, version) })
}

func compareVersions(a, b string) int {
	x, _ := provider.ParseVersion(a)
	y, _ := provider.ParseVersion(b)
	return x.Compare(y)
}

// highest returns the highest version, allowed or not, or "".
func highest(versions []string) string {
	if len(versions) == 0 {
		return ""
	}
	return slices.MaxFunc(versions, compareVersions)
}

// versionSets has distinct versions by source.
type versionSets map[string][]string

func (s versionSets) add(source string, versions ...string) {
	for _, version := range versions {
		if version != "" && !slices.Contains(s[source], version) {
			s[source] = append(s[source], version)
		}
	}
}
