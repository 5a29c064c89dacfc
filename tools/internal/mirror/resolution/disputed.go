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
	Ours   string       `json:"ours"`
	Theirs string       `json:"theirs"`
	Locked string       `json:"locked"` // after the merge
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
func Disputes(ours, theirs Side) (all []Disputed) {
	inOurs, inTheirs := ours.versions(), theirs.versions()
	for _, d := range slices.Concat(ours.After, theirs.After) {
		had := func(versions map[site]string) string {
			if version, isListed := versions[siteOf(d)]; isListed {
				return version
			}
			return d.Version
		}
		if a, b := had(inOurs), had(inTheirs); a != "" && b != "" && a != b {
			all = append(all, Disputed{Root: d.Root, Kind: d.Kind, Source: d.Source, Ours: a, Theirs: b, Locked: d.Version})
		}
	}
	slices.SortFunc(all, func(a, b Disputed) int {
		return cmp.Or(cmp.Compare(a.Root, b.Root), cmp.Compare(a.Source, b.Source), cmp.Compare(a.Ours, b.Ours),
			cmp.Compare(a.Theirs, b.Theirs), cmp.Compare(a.Locked, b.Locked))
	})
	return slices.Compact(all)
}
