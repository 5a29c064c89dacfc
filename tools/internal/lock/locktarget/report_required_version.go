package locktarget

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/toolversion"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/printable"
)

// checkRequiredVersions returns one warning, with advice, if any required_version excludes the Terraform release that its directory
// selects. If several releases are locked, it skips the directories with a rule, because a rule can choose its release, and sync checks
// that choice.
func checkRequiredVersions(g gathered, plan *pin.Plan, recorded fact.Facts) []string {
	tool, versions := g.Verify.Request.Tool, selectableVersions(g, recorded)
	if len(versions) == 0 {
		return nil
	}
	var places, excluding, others, excluded, wanted, asWritten []string
	var callAdvice string
	for _, c := range plan.Consumers {
		if !c.Gathered || !c.IsValid() || len(versions) > 1 && c.HasRule() {
			continue
		}
		needs, all := plan.Tools.ToolNeeds(c), requiredVersions(c.Joined(), path.Dir(g.mirror.name))
		selected := needs.Select(versions)
		before := len(places)
		for place, required := range all {
			if required.Excludes(tool, selected.Version) {
				places = append(places, fmt.Sprintf("%s (%s)", place, required.Constraint))
				excluding = append(excluding, config.AsToolVersion(required.Constraint))
				asWritten = append(asWritten, required.Constraint)
			} else {
				others = append(others, config.AsToolVersion(required.Constraint))
			}
		}
		if len(places) == before {
			continue
		}
		if selected.Fits {
			callAdvice = "\n  A remote module selects no version, so specify it in a version file of the calling directory too"
		}
		needs.Required = nil
		for _, place := range slices.Sorted(maps.Keys(all)) {
			needs.Required = append(needs.Required, all[place])
		}
		excluded = append(excluded, selected.Version)
		wanted = append(wanted, needs.WithPlainVersions().Wanted(selected.Version))
	}
	if len(places) == 0 {
		return nil
	}
	examples, more := printable.Examples(distinct(places))
	if more > 0 {
		examples = append(slices.Clip(examples), fmt.Sprintf("and %d more", more))
	}
	advice := strings.Join(append(toolversion.WideningAdvice(tool, asWritten...), otherVersionsAdvice(g, wanted)), "\n  ") + callAdvice
	if joint, suitsAll := toolversion.Join(distinct(excluding), distinct(others)); suitsAll && toolversion.TooOld(tool, joint) == "" {
		advice += fmt.Sprintf("\n  To change all directories, write in tf.download: version = %q", joint)
	}
	advice += "\n  Then run: " + hub.LockCommand()
	return []string{fmt.Sprintf("required_version excludes %s %s, so init fails: %s.\n  %s",
		tool, strings.Join(distinct(excluded), " and "), strings.Join(examples, ", "), advice)}
}

// otherVersionsAdvice returns advice to add the wanted versions to other_versions of tf.download. An empty element stands for a directory
// whose requirements contradict each other. That element, and a version that is too old, get their own advice.
func otherVersionsAdvice(g gathered, wanted []string) string {
	var quoted, advice []string
	for _, version := range distinct(wanted) {
		if version == "" {
			advice = append(advice, "Make the version file and every required_version of a directory agree.")
		} else if tooOld := toolversion.TooOld(g.Verify.Request.Tool, version); tooOld != "" {
			advice = append(advice, tooOld)
		} else {
			quoted = append(quoted, strconv.Quote(version))
		}
	}
	request := g.Verify.Request
	declared := slices.DeleteFunc(slices.Clone(request.Tools), func(tool fact.Tool) bool { return tool.Name != string(request.Tool) })
	switch list := strings.Join(quoted, ", "); {
	case list == "":
	case len(declared) > 1: // a second attribute is an error, and a new list would drop versions
		advice = append(advice, "To run only these with another version, add "+list+" to other_versions of tf.download")
	default:
		advice = append(advice, "To run only these with another version, add to tf.download: other_versions = ["+list+"]")
	}
	return strings.Join(slices.Compact(advice), "\n  ")
}

// selectableVersions returns the locked Terraform releases among which with_mirror selects, with the default first, or nil for tf.local.
// recorded has this run's new facts, which override the stored ones, and may be nil.
func selectableVersions(g gathered, recorded fact.Facts) []string {
	request, facts := g.Verify.Request, maps.Clone(g.facts)
	maps.Copy(facts, recorded)
	versions := []string{lockedToolVersion(request, facts)}
	if versions[0] == "" {
		return nil
	}
	for _, tool := range request.Tools {
		version, err := provider.ParseVersion(cmp.Or(selectionOf(tool, facts), tool.Version))
		if err == nil && tool.Name == string(request.Tool) && !slices.Contains(versions, version.String()) {
			versions = append(versions, version.String())
		}
	}
	return versions
}

// lockedToolVersion returns the default version of Terraform or OpenTofu, or "" for tf.local.
func lockedToolVersion(request *fact.Request, facts fact.Facts) string {
	if request.LocalTool != "" {
		return ""
	}
	return cmp.Or(selectedVersion(request, facts), request.ToolVersion) // the latter is from before an upgrade
}

// requiredVersions returns the required_version constraints of a directory and of the modules that it calls. The key is a place for
// messages: "prod/main.tf:3", or "prod/main.tf:7: versions.tf of SOURCE" for a remote module. Files that a unit replaces in its source are
// skipped. base is the directory to which the file names in d are relative.
func requiredVersions(d *config.Directory, base string) map[string]config.ToolRequirement {
	all := map[string]config.ToolRequirement{}
	for _, required := range d.ToolRequirements {
		all[fmt.Sprintf("%s:%d", path.Join(base, required.File), required.Line)] = required
	}
	for _, call := range d.Calls {
		if call.Found == nil {
			continue
		}
		for file, constraint := range call.Found.RequiredVersions {
			if call.IsUnitSource() && d.ReplacedInSource[file] {
				continue
			}
			place := fmt.Sprintf("%s:%d: %s of %s", path.Join(base, call.File), call.Line, file, module.Shown(call.Found.Source))
			all[place] = config.ToolRequirement{Constraint: constraint, File: file}
		}
	}
	return all
}
