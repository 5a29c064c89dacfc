package rootset

import (
	"slices"

	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
)

// removeEmptied takes out the roots whose files have moved without their BUILD file, as from cdn to cdn/core. The inventory tells that:
// a root without a rule has the address of their entry. It then continues that entry, as after any other move. A rule that the user has
// edited or refers to stays, since its successor would lack something.
func (s *Set) removeEmptied() {
	emptied := slices.DeleteFunc(slices.Clone(s.All), func(r *Root) bool {
		hasNoFiles := r.Module == r.pkg && len(r.pkg.Configuration) == 0
		return !hasNoFiles || !r.pkg.IsWritable || !environment.IsDefaultRoot(r.Rule) || !isUnedited(r)
	})
	if len(emptied) == 0 {
		return
	}
	mentioned := mentionedLabels(s.tree, s.All)
	for _, r := range emptied {
		if entry := s.inventory.content.Find(r.Label()); entry != nil && !mentioned[r.Label()] && s.hasNewRootAt(*entry) {
			isIt := func(other *Root) bool { return other == r }
			s.All = slices.DeleteFunc(s.All, isIt)
			r.pkg.roots = slices.DeleteFunc(r.pkg.roots, isIt)
			r.pkg.removedRoots = append(r.pkg.removedRoots, r.Rule)
			s.emptied = append(s.emptied, r.Label())
		}
	}
}

// hasNewRootAt reports whether a root without a rule has the state of an entry. A local state stays behind in its directory.
func (s *Set) hasNewRootAt(entry inventory.Entry) bool {
	if !entry.IsWhole() || entry.State.Backend == tfcli.Local {
		return false
	}
	return slices.ContainsFunc(s.All, func(r *Root) bool {
		return r.Rule == nil && r.Module.IsValid() && entry.HasAddress(inventory.EntryOf(s.States.Evaluate(r)).State)
	})
}
