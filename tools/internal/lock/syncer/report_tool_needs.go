package syncer

import (
	"path"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/toolversion"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

// toolNeeds returns those of each directory and unit, as the wrapper will read them. It leaves out the rules that sync judges.
func toolNeeds(g gathered, plan *pin.Plan) map[string]toolversion.Needs {
	needs, isUnit := map[string]toolversion.Needs{}, map[string]bool{}
	for _, dir := range matchedUnits(g) { // not every unit is a target
		file := path.Join(dir, filekind.UnitFiles[0])
		needs[dir] = plan.Tools.ToolNeeds(pin.NewUnit(file, &config.Directory{}, g.rules.units.Origins[dir], pin.Scope{}, pin.Lock{}))
		isUnit[dir] = true
	}
	isSource := localSources(plan)
	for _, t := range plan.Targets { // a unit comes after the module in its directory
		switch dir := t.LockDir(); {
		case !t.Gathered || t.Config == nil:
		case t.HasRule() && hasOwnVersion(t):
		case t.IsUnit():
			needs[dir] = plan.Tools.ToolNeeds(t).WithModulesOf(needs[dir])
			isUnit[dir] = true
		default:
			n := plan.Tools.ToolNeeds(t)
			if isSource[dir] && t.Config.HasEmptyBackend() { // the states are those of its units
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

// localSources returns the directories that units deploy.
func localSources(plan *pin.Plan) map[string]bool {
	dirs := map[string]bool{}
	for _, t := range plan.Targets {
		if t.IsUnit() && t.Config != nil {
			for _, source := range t.Config.Local {
				dirs[path.Join(plan.Tools.Now.MirrorDir, source.Dir)] = true
			}
		}
	}
	return dirs
}

func hasOwnVersion(t *pin.Target) bool {
	return t.ToolVersion != "" || slices.ContainsFunc(t.Roots, hasOwnVersion)
}

func dirsAbove(dirs []string) map[string]bool {
	above := map[string]bool{}
	for _, dir := range dirs {
		for ; dir != path.Dir(dir); dir = path.Dir(dir) {
			above[path.Dir(dir)] = true
		}
	}
	return above
}
