package main

import (
	"cmp"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/toolfile"
)

// requirements are the required_version constraints of a repository.
type requirements struct {
	met   []toolfile.Choice // one version satisfies them all
	unmet []toolfile.Choice // they contradict those that suit more directories, or the oldest version that can use the mirror
}

func readRequirements(dirs directories, t tool) (r requirements) {
	all := requiredVersions(dirs, t)
	count := map[string]int{}
	for _, c := range all {
		count[c.Version]++
	}
	votes := map[string]int{} // the requirements that the version for a constraint would satisfy
	for constraint := range count {
		newest := newestWithin(constraint)
		for other, n := range count {
			if other == constraint || newest != "" && !(toolfile.Choice{Version: other}).Excludes(newest) {
				votes[constraint] += n
			}
		}
	}
	slices.SortStableFunc(all, func(a, b toolfile.Choice) int {
		return cmp.Or(cmp.Compare(votes[b.Version], votes[a.Version]), firstVersion(a, t).Compare(firstVersion(b, t)))
	})
	for _, c := range all {
		if slices.ContainsFunc(r.met, func(other toolfile.Choice) bool { return other.Version == c.Version }) {
			continue
		}
		if r.allow(c.Version, ">= "+t.oldestVersion) {
			r.met = append(r.met, c)
		} else {
			r.unmet = append(r.unmet, c)
		}
	}
	return r
}

// requiredVersions returns the constraints of the directories with a backend, and of their local modules, so that a forgotten example
// does not decide. If those have none, as under Terragrunt, all directories count.
func requiredVersions(dirs directories, t tool) []toolfile.Choice {
	var all, deployed []toolfile.Choice
	for _, d := range dirs {
		for _, required := range d.needs.Required {
			c := toolfile.Choice{File: required.File, Tool: t.id, Version: config.AsToolVersion(strings.TrimSpace(required.Constraint))}
			all = append(all, c)
			if d.hasBackend {
				deployed = append(deployed, c)
			}
		}
	}
	if len(deployed) > 0 {
		return deployed
	}
	return all
}

// allow reports whether a version can satisfy some more constraints too.
func (r requirements) allow(constraints ...string) bool {
	for _, c := range r.met {
		constraints = append(constraints, c.Version)
	}
	joint, err := provider.ParseConstraint(strings.Join(constraints, ", "))
	return err == nil && joint.Satisfiable()
}

// version returns a value for tf.download, or "" if the tool's default satisfies the constraints.
func (r requirements) version(t tool) (constraint, origin string) {
	if !slices.ContainsFunc(r.met, func(c toolfile.Choice) bool { return c.Excludes(t.defaultVersion) }) {
		return "", ""
	}
	var parts []string
	var deciding []toolfile.Choice
	for _, c := range r.met {
		parsed, _ := provider.ParseConstraint(c.Version) // allow has parsed it
		if exact, ok := parsed.Exact(); ok {
			return exact.String(), "from required_version in " + c.File
		}
		// Locking takes the newest version, so a lower bound that the default meets decides nothing.
		isLowerBound := strings.HasPrefix(c.Version, ">") && !strings.Contains(c.Version, ",")
		if !isLowerBound || c.Excludes(t.defaultVersion) {
			parts = append(parts, c.Version)
			deciding = append(deciding, c)
		}
	}
	return strings.Join(parts, ", "), "from required_version in " + listFileNames(deciding)
}

// chooseRequiredVersion is chooseVersion within the requirements. A workflow's version counts only if the configurations accept it.
func chooseRequiredVersion(
	o options, t tool, candidates []toolfile.Choice, r requirements, dirs directories,
) (number, origin string, err error) {
	candidates = slices.DeleteFunc(candidates, func(c toolfile.Choice) bool { return t.isUsable(c) && !r.allow(c.Constraint()) })
	number, origin, err = chooseVersion(o, t, candidates, dirs)
	if err != nil {
		return "", "", err
	}
	if required, from := r.version(t); required != "" {
		if !slices.ContainsFunc(candidates, t.isUsable) || isExact(required) {
			number, origin = required, from
		} else if !isExact(number) && number != required {
			number += ", " + required
			origin = from + ", and " + origin
		}
	}
	if len(r.unmet) > 0 {
		origin += "\nIt does not satisfy required_version in " + listFileNames(r.unmet) + ". To choose another default, pass --version"
	}
	return number, origin, nil
}

func isExact(constraint string) bool { return versionNumber.FindString(constraint) == constraint }

func (t tool) isUsable(c toolfile.Choice) bool { return c.Constraint() != "" && !t.isTooOld(c) }
