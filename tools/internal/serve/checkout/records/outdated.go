package records

import (
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/serve/checkout/staleness"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
)

// Serves reports whether the reader's mirror, which is older than the lock file now, can still serve a block. The mirror must have the
// block's version, and its package must have the checksum that now records. A provider's version passes even if the mirror has no package
// of it, as after a refusal. A module needs its package.
func (r *Reader) Serves(b tfversions.Block, now staleness.Lockfile) bool {
	if b.Kind != fact.OfProvider {
		pkg := r.packageOf(b.Source, b.Version)
		return pkg != nil && now.HasModule(*pkg)
	}
	isReplaced := func(p stage.Package) bool {
		return p.Source == b.Source && p.Version == b.Version && !now.HasProvider(p)
	}
	return r.hasEntry(b) && !slices.ContainsFunc(r.mirror.Packages, isReplaced)
}
