package pin

import (
	"cmp"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/source"
	"rules_tf_mirror/tools/internal/support/once"
	"rules_tf_mirror/tools/internal/support/xslices"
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

// Newest returns the newest allowed version, or "". An invalid constraint allows nothing.
func (r Requirement) Newest(versions []string) string {
	if len(versions) == 0 {
		return ""
	}
	return newestOf(versionQuestion{r, strings.Join(versions, "\x00")})
}

// selectNewest is Newest without the cache.
func (r Requirement) selectNewest(versions []string) string {
	if r.Kind == Module {
		newest, _ := module.Select(versions, r.Constraint)
		return newest
	}
	c, err := provider.ParseOptionalConstraint(r.Constraint)
	if err != nil {
		return ""
	}
	if selection := provider.Select(versions, c); selection.OK {
		return selection.Version.String()
	}
	return ""
}

// Allows reports whether the constraint allows a version.
func (r Requirement) Allows(version string) bool { return r.Newest(only(version)) != "" }

// and returns the requirement with a further constraint, such as "< 2.0". Either constraint may be empty.
func (r Requirement) and(constraint string) Requirement {
	r.Constraint = strings.Join(slices.Concat(only(r.Constraint), only(constraint)), ", ")
	return r
}

// naming returns a provider's requirement with a further condition that names a prerelease, if only the lack of that condition excludes
// version. That lets a library use a prerelease that its caller names. Any other requirement is returned unchanged: a module call has the
// same constraint in every caller.
func (r Requirement) naming(version string) Requirement {
	if r.Kind == Provider && !r.Allows(version) {
		c, _ := provider.ParseOptionalConstraint(r.Constraint)
		r.Constraint = c.Naming(version).Canonical()
	}
	return r
}

// Exact returns the version of a provider or tool whose constraint is one exact version, or "". It is always "" for a module, because even
// a module's exact version is selected by a fact.
func (r Requirement) Exact() string { return exactOf(r) }

// parseExact is Exact without the cache.
func (r Requirement) parseExact() string {
	if r.Kind == Module {
		return ""
	}
	c, _ := provider.ParseOptionalConstraint(r.Constraint)
	if version, ok := c.Exact(); ok {
		return version.String()
	}
	return ""
}

// includes reports whether an entry's constraint equals r's constraint. For a provider, it is enough that r has each of its conditions: ">=
// 1.0, < 2.0" includes ">= 1.0".
func (r Requirement) includes(constraint string) bool {
	return constraint == r.Constraint || isPartOf(versionQuestion{r, constraint})
}

// hasConditions reports whether r is a provider's requirement that has every condition of a constraint. It is false if either is invalid.
func (r Requirement) hasConditions(constraint string) bool {
	whole, errWhole := provider.ParseOptionalConstraint(r.Constraint)
	part, errPart := provider.ParseOptionalConstraint(constraint)
	if r.Kind != Provider || errors.Join(errWhole, errPart) != nil {
		return false
	}
	return whole.Includes(part)
}

// only returns a list of one version, or none for "".
func only(version string) []string {
	if version == "" {
		return nil
	}
	return []string{version}
}

// filter is xslices.Filter, which this package uses throughout.
func filter[T any](all []T, keep func(T) bool) []T { return xslices.Filter(all, keep) }

// except returns the elements for which drop is false.
func except[T any](all []T, drop func(T) bool) []T {
	return filter(all, func(element T) bool { return !drop(element) })
}

// common returns the versions that are in both lists.
func common(a, b []string) []string {
	return filter(a, func(version string) bool { return slices.Contains(b, version) })
}

// without returns the versions that are only in the first list.
func without(a, b []string) []string {
	return filter(a, func(version string) bool { return !slices.Contains(b, version) })
}

func compareVersions(a, b string) int { return provider.CompareVersions(a, b) }

// highest returns the highest version, allowed or not, or "".
func highest(versions []string) string {
	if len(versions) == 0 {
		return ""
	}
	return slices.MaxFunc(versions, compareVersions)
}

// isChange reports whether old and now are both set, and differ.
func isChange(old, now string) bool { return old != "" && now != "" && old != now }

// versionSets has distinct versions by source.
type versionSets map[string][]string

func (s versionSets) add(source string, versions ...string) {
	for _, version := range versions {
		if version != "" && !s.has(source, version) {
			s[source] = append(s[source], version)
		}
	}
}

func (s versionSets) has(source, version string) bool { return slices.Contains(s[source], version) }

// versionsOf returns the selected versions of entries, by source.
func versionsOf(entries []Entry) versionSets {
	s := versionSets{}
	for _, e := range entries {
		s.add(e.Source, e.Version)
	}
	return s
}

// Releases returns the input from which package source selects a release for the requirement. listed are the registry's versions. current
// is the locked version, which may be empty, and is dropped if the constraint excludes it.
func (r Requirement) Releases(listed []string, current string) source.Releases {
	return source.Releases{
		Subject: r.Kind, Source: r.Source, Constraint: r.Constraint, Listed: listed, Newest: r.Newest, Current: r.Newest(only(current)),
	}
}

// meantFor returns the versions of the entries for r's source whose constraints r includes. So an entry that was written for another root's
// constraint does not upgrade this root.
func (r Requirement) meantFor(entries []Entry) (versions []string) {
	for _, e := range entriesFor(r.Source, entries) {
		if r.includes(e.Constraint) {
			versions = append(versions, only(e.Version)...)
		}
	}
	return versions
}

// Key returns the key of the fact that selects a version for the requirement.
func (r Requirement) Key() string {
	return fact.SelectionKey(r.Kind, r.Source, r.Constraint)
}

// Selected returns the requirement's exact version, or else the version that the facts select for it, or "".
func (r Requirement) Selected(facts fact.Facts) string {
	var selection fact.Selection
	_ = json.Unmarshal(facts[r.Key()], &selection) // locking reports a malformed fact
	return cmp.Or(r.Exact(), selection.Version)
}

func (r Requirement) firstAllowed(versions []string) string {
	return xslices.Find(versions, r.Allows)
}

// parseKey returns the requirement whose Key is key. It returns false for the key of any fact that selects no version.
func parseKey(key string) (Requirement, bool) {
	about := fact.ParseKey(key)
	if about.Topic != fact.SelectionTopic {
		return Requirement{}, false
	}
	return Requirement{about.Subject, about.Source, about.Constraint}, true
}

// A thousand directories ask the same few questions about sources and constraints. Parsing those again took half of a run.

// versionQuestion is the cache key of a requirement with a text: versions joined by NUL for newestOf, or a constraint for isPartOf.
type versionQuestion struct {
	Requirement
	text string
}

// sourceQuestion is the cache key for parsing a source, whose default host depends on the tool.
type sourceQuestion struct {
	text string
	tool provider.Tool
}

var (
	newestOf = once.Memoize(func(q versionQuestion) string { return q.selectNewest(strings.Split(q.text, "\x00")) })
	exactOf  = once.Memoize(Requirement.parseExact)
	isPartOf = once.Memoize(func(q versionQuestion) bool { return q.hasConditions(q.text) })

	// addressOf and sourceOf return zero values for invalid text.
	addressOf = once.Memoize(func(q sourceQuestion) provider.Address {
		a, _ := provider.ParseAddress(q.text, q.tool)
		return a
	})
	sourceOf = once.Memoize(func(q sourceQuestion) module.Source {
		if s, err := module.ParseSource(q.text, q.tool); err == nil {
			return s
		}
		return module.Source{}
	})
)

// hasVersions reports whether a source has numbered releases, as a provider, a tool and a registry module do. Any other module, such as a
// Git repository, is locked by its commit or its content hash.
func hasVersions(source string) bool { return fact.IsRegistryModule(source) }

// MayMove reports whether a package is a Git ref that is neither a release tag nor a commit, such as a branch or v1. A directory's block
// records the commit of such a ref.
func MayMove(source string, tool provider.Tool) bool {
	s := sourceOf(sourceQuestion{source, tool})
	return s.IsGit() && !s.IsRelease() && !s.NamesCommit()
}
