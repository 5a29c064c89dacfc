package changed

import (
	"cmp"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
)

// onlyVersion returns the one version of a provider that a root can use. It is empty if the mirror decides.
func (c *Change) onlyVersion(root *graph.Rule, a provider.Address, constraint provider.Constraint) string {
	if version, ok := constraint.Exact(); ok {
		return version.String()
	}
	var versions []string
	for _, entry := range root.Attribute("providers").List {
		if c.MayName(entry, a) {
			_, version := config.SplitEntry(entry)
			versions = append(versions, version)
		}
	}
	if len(versions) != 1 {
		return ""
	}
	if version, err := provider.ParseVersion(versions[0]); err != nil || version.String() != versions[0] {
		return "" // a constraint
	}
	return versions[0]
}

// pinReason says which of a root's providers and remote modules has changed. isPartial says that it may use further ones.
func (c *Change) pinReason(root *graph.Rule, dir string, uses *config.Configuration, isPartial bool) string {
	reason := c.recordReason(root, dir, uses)
	for _, a := range slices.SortedFunc(maps.Keys(uses.Constraints), provider.Address.Compare) {
		recorded := c.blocks(c.Record(dir), root, dir, a.String()).Find(a.String(), "", pin.OfProvider(a, uses.Constraints[a]).Allows)
		version := cmp.Or(c.onlyVersion(root, a, uses.Constraints[a]), cmp.Or(recorded.Versions()...))
		reason = cmp.Or(reason, c.OfProvider(a.String(), version))
	}
	for _, m := range uses.Modules {
		source, _ := module.ParseSource(m.Source, c.options.Tool) // no record has an invalid one
		recorded := c.blocks(c.Record(dir), root, dir, module.WithoutCommit(source.Package))
		for _, b := range recorded {
			reason = cmp.Or(reason, c.OfBlock(b))
		}
		if len(recorded) == 0 {
			reason = cmp.Or(reason, c.OfModule(m.Source))
		}
	}
	if reason == "" && isPartial && c.OfAnyPackage() != "" {
		return c.OfAnyPackage() + ", and the root may use it"
	}
	return reason
}
