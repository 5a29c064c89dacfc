package provider

import (
	"slices"

	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// maxShown is how many versions a Selection keeps for messages.
const maxShown = 5

// Selection is the outcome of Select.
type Selection struct {
	Version Version // the chosen version; meaningless unless OK
	OK      bool    // whether any listed version was admitted

	// The rest is for messages.

	Listed      int       // how many different versions the list has
	Skipped     []string  // entries that are not versions, shortened, each once
	Newest      []Version // the newest listed versions, prereleases too
	Prereleases []Version // listed prereleases that the constraint may have been meant for, newest first
}

// Select chooses the highest version of a registry's list that c admits. An entry that is not a version is skipped, as
// terraform does since 1.13. Which platforms a version has does not count.
//
// If the best versions differ in metadata only, the tools pick at random. Here the one without metadata wins, then the
// one whose metadata sorts first.
func Select(listed []string, c Constraint) Selection {
	var s Selection
	var all []Version
	for _, text := range listed {
		if v, err := ParseVersion(text); err == nil {
			all = append(all, v)
		} else {
			s.Skipped = append(s.Skipped, printable.Short(text, 60))
		}
	}
	slices.Sort(s.Skipped)
	s.Skipped = slices.Compact(s.Skipped)
	slices.SortFunc(all, newestFirst)
	all = slices.Compact(all)
	s.Listed, s.Newest = len(all), all[:min(len(all), maxShown)]
	s.Version, s.OK = Newest(all, c)
	s.Prereleases = meantPrereleases(all, c)
	return s
}

// Newest returns the highest of some versions that c admits. It is a prerelease only if c names that exactly.
func Newest(versions []Version, c Constraint) (newest Version, ok bool) {
	admitted := c.set()
	for _, v := range versions {
		if admitted.Has(v.v) && (!ok || newestFirst(v, newest) < 0) {
			newest, ok = v, true
		}
	}
	return newest, ok
}

// KeepVersions gives each edited constraint a version that the provider already had, if one fits. Otherwise the version
// is unspecified.
//
// The constraint that fits the fewest versions chooses first. Each takes the newest version that no other has taken, or
// else the newest.
func KeepVersions(former []Version, constraints []Constraint) []Version {
	type choice struct{ index, fitting int }
	var choices []choice
	for i, c := range constraints {
		admitted := c.set()
		n := xslices.Count(former, func(v Version) bool { return admitted.Has(v.v) })
		choices = append(choices, choice{i, n})
	}
	slices.SortStableFunc(choices, func(a, b choice) int { return a.fitting - b.fitting })
	kept := make([]Version, len(constraints))
	free := slices.Clone(former)
	for _, choice := range choices {
		v, ok := Newest(free, constraints[choice.index])
		if !ok {
			v, ok = Newest(former, constraints[choice.index])
		}
		if ok {
			kept[choice.index] = v
			free = slices.DeleteFunc(free, func(other Version) bool { return other == v })
		}
	}
	return kept
}

// meantPrereleases returns the prereleases of releases that c admits, or all if there are none.
func meantPrereleases(all []Version, c Constraint) []Version {
	var near, others []Version
	for _, v := range all {
		switch {
		case !v.IsPrerelease():
		case c.Allows(v.Release()):
			near = append(near, v)
		default:
			others = append(others, v)
		}
	}
	if len(near) == 0 {
		near = others
	}
	return near[:min(len(near), maxShown)]
}

// newestFirst sorts by falling precedence, and versions of the same precedence by rising metadata.
func newestFirst(a, b Version) int {
	if a.v.Same(b.v) {
		return a.Compare(b)
	}
	return b.Compare(a)
}
