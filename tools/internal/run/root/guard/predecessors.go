package guard

import (
	"slices"

	"rules_tf_mirror/tools/internal/format/deployment"
	"rules_tf_mirror/tools/internal/run/root/backend"
	"rules_tf_mirror/tools/internal/run/root/neighbors"
)

// goneTargets returns the targets that have run in this checkout and that a new one may continue. If one of the same name has run in
// this very directory, it is the only candidate.
func goneTargets(b *backend.Binding) []neighbors.Run {
	gone := slices.DeleteFunc(neighbors.Runs(b.Target), func(n neighbors.Run) bool { return n.Exists })
	certain := slices.DeleteFunc(slices.Clone(gone), func(n neighbors.Run) bool {
		return !n.IsMovedHere || deployment.Name(n.Label) != deployment.Name(b.Target.Label)
	})
	if len(certain) > 0 {
		return certain
	}
	return gone
}

// hadSameBlock reports whether a run may have started from the target's backend block. -backend-config may have overridden any setting.
func hadSameBlock(b *backend.Binding, n neighbors.Run) bool {
	if n.Backend.Type != b.Effective().Type {
		return false
	}
	return n.Written == b.WrittenIdentity() || b.AgreesWith(n.Backend) || sharesDirectory(b, n)
}

func sharesDirectory(b *backend.Binding, n neighbors.Run) bool {
	return n.IsMovedHere || deployment.Package(n.Label) == deployment.Package(b.Target.Label)
}
