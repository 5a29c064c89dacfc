package locktarget

import (
	"path"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/toolversion"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

// toolNeeds returns what each directory and unit requires of Terraform's version, through version files and required_version, as the
// wrapper will read it. It omits a directory whose rules specify their own version, which sync checks.
func toolNeeds(g gathered, plan *pin.Plan) map[string]toolversion.Needs {
	needs, isUnit := map[string]toolversion.Needs{}, map[string]bool{}
	for _, dir := range matchedUnits(g) { // not every unit is a consumer
		file := path.Join(dir, filekind.UnitFiles[0])
		needs[dir] = plan.Tools.ToolNeeds(pin.NewUnit(file, &config.Directory{}, g.rules.units.Origins[dir], pin.Scope{}, pin.DependencyLock{}))
		isUnit[dir] = true
	}
	isSource := localSources(plan)
	for _, c := range plan.Consumers { // a unit comes after the module in its directory
		switch dir := c.LockDir(); {
		case !c.Gathered || c.Config == nil:
		case c.HasRule() && hasOwnVersion(c):
		case c.IsUnit():
			needs[dir] = plan.Tools.ToolNeeds(c).WithModulesOf(needs[dir])
			isUnit[dir] = true
		default:
			n := plan.Tools.ToolNeeds(c)
			if isSource[dir] && c.Config.HasEmptyBackend() { // the states are those of its units
				n.IsDeployed = false
			}
			needs[dir] = n
		}
	}
	for dir := range isUnit {
		n := needs[dir]
		n.IsDeployed = g.rules.units.Deployed[dir]
		needs[dir] = n
	}
	return needs
}

// localSources returns the local directories that Terragrunt units have as their source, relative to the workspace.
func localSources(plan *pin.Plan) map[string]bool {
	dirs := map[string]bool{}
	for _, c := range plan.Consumers {
		if c.IsUnit() && c.Config != nil {
			for _, source := range c.Config.Local {
				dirs[path.Join(plan.Tools.Now.MirrorDir, source.Dir)] = true
			}
		}
	}
	return dirs
}

// hasOwnVersion reports whether a consumer's rule, or that of one of its root targets, specifies a version of Terraform.
func hasOwnVersion(c *pin.Consumer) bool {
	return c.ToolVersion != "" || slices.ContainsFunc(c.Roots, hasOwnVersion)
}

// dirsAbove returns the set of all ancestors of dirs.
func dirsAbove(dirs []string) map[string]bool {
	above := map[string]bool{}
	for _, dir := range dirs {
		for ; dir != path.Dir(dir); dir = path.Dir(dir) {
			above[path.Dir(dir)] = true
		}
	}
	return above
}
