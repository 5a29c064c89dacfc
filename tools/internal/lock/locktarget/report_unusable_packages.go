package locktarget

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/resolution"
	"rules_tf_mirror/tools/internal/support/hub"
)

// These warnings are about packages that are locked, and that some runs cannot use.

// lostPlatformWarnings returns a warning for each change whose new version has no package for a platform that the old version had.
func lostPlatformWarnings(g gathered, changes []resolution.Change, verified fact.Facts) (warnings []string) {
	changes = slices.Clip(changes)
	for source, named := range g.input.Upgrade.Sources {
		isAdded := func(c resolution.Change) bool { return c.Source == source && c.Old == "" && c.New == named }
		if slices.ContainsFunc(changes, isAdded) { // as when a module brings the provider
			changes = append(changes, resolution.Change{Source: source, Old: pin.Predecessor(named, g.facts.LockedVersions(source)), New: named})
		}
	}
	if !slices.ContainsFunc(changes, func(c resolution.Change) bool { return c.Old != "" && c.New != "" }) {
		return nil
	}
	// Only Git has the former version in a check, and after an edit of a hand-written entry. There may be no commit.
	committed, _ := g.Verify.Committed()
	former := fact.Facts{}
	maps.Copy(former, committed)
	maps.Copy(former, g.facts)
	for _, c := range changes {
		if lost := g.Verify.Request.LostPlatforms(c.Source, former, c.Old, verified, c.New); len(lost) > 0 {
			warnings = append(warnings, fmt.Sprintf("%s %s has no package for %s, unlike %s, so runs there fail. "+
				"If the package is published later, run: %s",
				pin.Short(c.Source, g.Verify.Request.Tool), c.New, strings.Join(lost, ", "), c.Old, hub.LockCommand("--refresh")))
		}
	}
	return distinct(warnings)
}

// oldTerraformWarnings returns a warning for each module call whose locked copy an old Terraform would discard and download again. Before
// 1.1, Terraform compares the text of a source instead of its normal form. Nested calls are left to init, because the facts have only their
// normal form.
func oldTerraformWarnings(g gathered, plan *pin.Plan, recorded fact.Facts) (warnings []string) {
	tool, versions := g.Verify.Request.Tool, selectableVersions(g, recorded)
	if !slices.ContainsFunc(versions, func(version string) bool { return module.ComparesText(tool, version) }) {
		return nil
	}
	for _, c := range plan.Consumers {
		if !c.IsValid() {
			continue
		}
		version := versions[0]
		if other := plan.Tools.OtherTool(c); other != nil {
			version = other.Version
		}
		for _, call := range c.Config.Calls {
			source, err := module.ParseSource(call.Source, tool)
			if isBlock := call.Address != "" && !call.IsNested; err != nil || !isBlock || !module.ComparesText(tool, version) {
				continue
			}
			if err := source.CheckText(call.Source, call.UncleanPath); err != nil {
				warnings = append(warnings, fmt.Sprintf("%s:%d: %s: %v. Terraform %s downloads it unverified, which with_mirror --locked refuses",
					path.Join(path.Dir(g.mirror.name), call.File), call.Line, call.Address, err, version))
			}
		}
	}
	return distinct(warnings)
}
