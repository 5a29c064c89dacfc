package syncer

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/shell"
)

// checkRequiredVersions warns of the required_version constraints that exclude the locked tool. Where rules can choose another locked
// version, sync checks that choice.
func checkRequiredVersions(g gathered, plan *pin.Plan, recorded fact.Facts) []string {
	request, facts := g.Lock.Request, maps.Clone(g.facts)
	maps.Copy(facts, recorded)
	version := lockedToolVersion(request, facts)
	if version == "" {
		return nil
	}
	hasOthers := slices.ContainsFunc(request.Tools, func(t fact.Tool) bool {
		return t.Name == string(request.Tool) && t.Version != request.Tools[0].Version
	})
	var places, excluding, others []string
	for _, t := range plan.Targets {
		if !t.Gathered || !t.IsValid() || hasOthers && (t.Label != "" || fitsAnyTool(t.Config, request, facts)) {
			continue
		}
		for place, required := range requiredVersions(t.Config, path.Dir(g.mirror.name)) {
			if required.Excludes(request.Tool, version) {
				places = append(places, fmt.Sprintf("%s (%s)", place, required.Constraint))
				excluding = append(excluding, required.Constraint)
			} else {
				others = append(others, required.Constraint)
			}
		}
	}
	if len(places) == 0 {
		return nil
	}
	examples, more := printable.Examples(distinct(places))
	if more > 0 {
		examples = append(slices.Clip(examples), fmt.Sprintf("and %d more", more))
	}
	advice := "To lock a version that fits, run this in your clone of rules_tf_mirror, and lock again:"
	constraint, suitsAll := joinConstraints(distinct(excluding), distinct(others))
	if !suitsAll {
		advice = "No version satisfies all directories, so relax a constraint. To lock one that fits the first, run this in your clone of " +
			"rules_tf_mirror, and lock again:"
		constraint = config.AsToolVersion(excluding[slices.Index(places, examples[0])])
	}
	return []string{fmt.Sprintf("required_version excludes %s %s, so init fails: %s.\n  %s\n    ./tools/install %s --version=%s",
		request.Tool, version, strings.Join(examples, ", "), secondVersionAdvice+advice, shell.Word(g.dir), shell.Word(constraint))}
}

const secondVersionAdvice = "To run only these with another version, add it to other_versions of tf.download, and pass Bazel " +
	"--@rules_tf_mirror//tf:version=VERSION.\n  "

// fitsAnyTool reports whether //tf:version can select a version that a directory accepts.
func fitsAnyTool(d *config.Directory, request *fact.Request, facts fact.Facts) bool {
	all := slices.Collect(maps.Values(requiredVersions(d, "")))
	return slices.ContainsFunc(selectableVersions(request, facts), func(version string) bool {
		excludes := func(required config.ToolRequirement) bool { return required.Excludes(request.Tool, version) }
		return !slices.ContainsFunc(all, excludes)
	})
}

// selectableVersions returns those of version and other_versions in tf.download.
func selectableVersions(request *fact.Request, facts fact.Facts) (versions []string) {
	for _, tool := range request.Tools {
		if tool.Name == string(request.Tool) {
			versions = append(versions, cmp.Or(selectionOf(tool, facts), tool.Version))
		}
	}
	return versions
}

// lockedToolVersion returns the version that with_mirror runs, or "" for tf.local.
func lockedToolVersion(request *fact.Request, facts fact.Facts) string {
	if request.LocalTool != "" {
		return ""
	}
	return cmp.Or(selectedVersion(request, facts), request.ToolVersion) // the latter is from before an upgrade
}

// requiredVersions returns those of a directory and of the modules that it calls, by their places in the workspace.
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
			place := fmt.Sprintf("%s:%d: %s of %s", path.Join(base, call.File), call.Line, file, module.Shown(call.Found.Source))
			all[place] = config.ToolRequirement{Constraint: constraint, File: file}
		}
	}
	return all
}

// joinConstraints returns a value for tf.download whose newest version satisfies all constraints. That needs no lower bound which the
// locked version meets already.
func joinConstraints(excluding, others []string) (constraint string, isSatisfiable bool) {
	all := slices.Concat(excluding, others)
	if joint, err := provider.ParseConstraint(strings.Join(all, ", ")); err != nil || !joint.Satisfiable() {
		return "", false
	}
	for _, text := range all {
		c, _ := provider.ParseConstraint(text) // a part of the joint one
		if exact, isExact := c.Exact(); isExact {
			return exact.String(), true
		}
	}
	isLowerBound := func(text string) bool {
		return strings.HasPrefix(strings.TrimSpace(text), ">") && !strings.Contains(text, ",")
	}
	return strings.Join(slices.Concat(excluding, slices.DeleteFunc(others, isLowerBound)), ", "), true
}
