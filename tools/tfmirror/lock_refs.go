package main

import (
	"cmp"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/resolution"
)

// changedRef exists only in the text. Its Source is a repository, and its Old and New are refs, as they are printed.
const changedRef resolution.Action = "ref"

// joinRefs makes one change of a removal and an addition, where a directory loses exactly one ref of a Git module and gains exactly one.
// The result has no order, and may repeat a change.
func joinRefs(changes []resolution.Change) (joined []resolution.Change) {
	type called struct{ dir, repository, subdir string }
	groups := map[called][]resolution.Change{}
	for _, c := range changes {
		repository, _, hasRef := strings.Cut(module.Shown(c.Source), "?ref=")
		if !hasRef || len(c.Subdirs) == 0 {
			joined = append(joined, c)
			continue
		}
		for _, subdir := range c.Subdirs {
			at := called{pin.LockDirOf(c.Root), repository, subdir}
			groups[at] = append(groups[at], c)
		}
	}
	for at, group := range groups {
		slices.SortFunc(group, func(a, b resolution.Change) int {
			return cmp.Or(cmp.Compare(a.Action, b.Action), cmp.Compare(a.Source, b.Source))
		})
		group = slices.CompactFunc(group, func(a, b resolution.Change) bool { return a.Source == b.Source }) // as of a unit and its own files
		if len(group) != 2 || group[0].Action != resolution.Added || group[1].Action != resolution.Removed {
			joined = append(joined, group...)
			continue
		}
		refOf := func(c resolution.Change) string {
			return strings.TrimPrefix(module.Shown(c.Source), at.repository+"?ref=")
		}
		c := group[0]
		c.Old = refOf(group[1])
		c.New = refOf(c) + " (" + shortVersion(c.Source, c.New) + ")"
		c.Action = changedRef
		c.Source = at.repository
		joined = append(joined, c)
	}
	return joined
}
