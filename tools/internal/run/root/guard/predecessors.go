package guard

import (
	"slices"

	"rules_tf_mirror/tools/internal/format/deployment"
	"rules_tf_mirror/tools/internal/run/root/backend"
	"rules_tf_mirror/tools/internal/run/root/neighbors"
)

// predecessors returns the runs of targets that are gone, that a new target may continue, and for which hasChosen holds.
//
// If a target of the same name has run in this very directory, its choice is the one that the plain tool would have. If it has made
// none, the directory may be a copy that has replaced the original, so what this label has had still counts.
func predecessors(b *backend.Binding, hasChosen func(neighbors.Run) bool) []neighbors.Run {
	isCertain := func(n neighbors.Run) bool { return hasRunHere(b, n) }
	runs := neighbors.Runs(b.Target)
	keep := func(matches func(neighbors.Run) bool) []neighbors.Run {
		return slices.DeleteFunc(slices.Clone(runs), func(n neighbors.Run) bool { return n.Exists || !hasChosen(n) || !matches(n) })
	}
	switch certain := keep(isCertain); {
	case len(certain) > 0:
		return certain
	case slices.ContainsFunc(runs, isCertain):
		return keep(func(n neighbors.Run) bool { return n.Label == b.Target.Label })
	}
	return keep(func(neighbors.Run) bool { return true })
}

// hasRunHere reports whether a run was that of a target of the same name, in the directory that has become the target's package.
func hasRunHere(b *backend.Binding, n neighbors.Run) bool {
	return n.IsMovedHere && deployment.Name(n.Label) == deployment.Name(b.Target.Label)
}

// hadSameBlock reports whether a run may have started from the target's backend block. -backend-config may have overridden any setting.
func hadSameBlock(b *backend.Binding, n neighbors.Run) bool {
	if n.Backend.Type != b.Effective().Type {
		return false
	}
	hasEqualBlock := b.Block != nil && n.Written == b.WrittenIdentity()
	return hasEqualBlock || b.AgreesWith(n.Backend) || sharesDirectory(b, n)
}

func sharesDirectory(b *backend.Binding, n neighbors.Run) bool {
	return n.IsMovedHere || deployment.Package(n.Label) == deployment.Package(b.Target.Label)
}
