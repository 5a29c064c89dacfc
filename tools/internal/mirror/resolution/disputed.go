package resolution

import (
	"cmp"
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
)

// Disputed is a dependency that both sides of a merge have, in different versions. Its versions may be commits or content hashes.
type Disputed struct {
	Root   string       `json:"root"`
	Kind   fact.Subject `json:"kind"`
	Source string       `json:"source"`
	Base   string       `json:"base"` // empty if both sides have added the dependency
	Ours   string       `json:"ours"`
	Theirs string       `json:"theirs"`
	Locked string       `json:"locked"` // after the merge
}

// NeedsReview reports whether the merge has discarded a side's change. That is so if both sides have changed the version, or if the only
// change has not been locked, as when the user has kept the other side's file.
func (d Disputed) NeedsReview() bool {
	isDiscarded := func(version string) bool { return version != d.Base && version != d.Locked }
	return isDiscarded(d.Ours) || isDiscarded(d.Theirs)
}

// Side has the resolutions of one side of a merge and of the result. Both may omit a package that is the same in the two.
type Side struct{ Before, After Resolution }

type site struct{ root, source, site string }

func siteOf(d Dependency) site { return site{d.Root, d.Source, d.Site} }

// versions returns what the side had at each site of the result. That is "" if the side lacks the dependency.
func (s Side) versions() map[site]string {
	versions := map[site]string{}
	for _, d := range s.After {
		versions[siteOf(d)] = ""
	}
	for _, d := range s.Before {
		versions[siteOf(d)] = d.Version
	}
	return versions
}

// Disputes compares the sides of a merge. The result is in the order of the roots and sources.
func Disputes(base, ours, theirs Side) (all []Disputed) {
	inBase, inOurs, inTheirs := base.versions(), ours.versions(), theirs.versions()
	for _, d := range slices.Concat(ours.After, theirs.After) {
		had := func(versions map[site]string) string {
			if version, isListed := versions[siteOf(d)]; isListed {
				return version
			}
			return d.Version
		}
		if a, b := had(inOurs), had(inTheirs); a != "" && b != "" && a != b {
			all = append(all, Disputed{Root: d.Root, Kind: d.Kind, Source: d.Source, Base: had(inBase), Ours: a, Theirs: b, Locked: d.Version})
		}
	}
	slices.SortFunc(all, func(a, b Disputed) int {
		return cmp.Or(cmp.Compare(a.Root, b.Root), cmp.Compare(a.Source, b.Source), cmp.Compare(a.Ours, b.Ours),
			cmp.Compare(a.Theirs, b.Theirs), cmp.Compare(a.Locked, b.Locked), cmp.Compare(a.Base, b.Base))
	})
	return slices.Compact(all)
}
