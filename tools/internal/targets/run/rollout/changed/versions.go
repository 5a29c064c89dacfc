package changed

import (
	"cmp"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
)

// blocks returns those that count for a source in a root.
func (c *Change) blocks(r *tfversions.Record, root *graph.Rule, dir, source string) tfversions.Blocks {
	return r.OfTarget(tfversions.TargetName(fsutil.Relative(c.Workspace, dir), root.Label), source).Where(tfversions.Block.IsCurrent)
}

// recordReason names a source of which the record of a root's directory now gives it another version.
func (c *Change) recordReason(root *graph.Rule, dir string, uses *config.Configuration) string {
	change := c.RecordChangeOf(dir)
	for _, b := range slices.Concat(change.Now.Parts(), change.Old.Parts()) {
		if a, err := provider.ParseAddress(b.Source, c.options.Tool); err == nil && c.onlyVersion(root, a, uses.Constraints[a]) != "" {
			continue
		}
		if !c.blocks(change.Old, root, dir, b.Source).Equal(c.blocks(change.Now, root, dir, b.Source)) {
			return c.DescribeIn(b.Source, change.File)
		}
	}
	return ""
}

// atRecordedVersion asks for the version of a module that the caller's record has, because facts select none for its constraint.
func (c *Change) atRecordedVersion(remote config.RemoteFunc) config.RemoteFunc {
	return func(call config.RemoteCall) *config.Remote {
		source, _ := module.ParseSource(call.Source, c.options.Tool) // nothing is known of an invalid one
		allows := func(version string) bool {
			return !source.IsRegistry() || pin.ParseModule(call.Source, call.Version, c.options.Tool).Allows(version)
		}
		blocks := c.Record(filepath.ToSlash(call.Root)).All().Find(source.Package, call.Site, allows)
		if len(blocks) != 1 || call.HasUnknownVersion {
			return remote(call)
		}
		exact := call
		if source.IsRegistry() {
			exact.Version = blocks[0].Version
		} else {
			exact.Source = module.AtCommit(source.String(), blocks[0].Version)
		}
		return cmp.Or(remote(exact), remote(call))
	}
}
