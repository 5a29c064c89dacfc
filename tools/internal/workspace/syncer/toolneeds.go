package syncer

import (
	"path"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/toolversion"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

// toolNeeds returns those of each directory and unit, as the wrapper will read them. It leaves out the rules that sync judges.
func toolNeeds(g gathered, plan *pin.Plan) map[string]toolversion.Needs {
	needs, isUnit := map[string]toolversion.Needs{}, map[string]bool{}
	units := matchedUnits(g)
	for _, dir := range units { // not every unit is a target
		needs[dir] = plan.Tools.ToolNeeds(pin.NewDirectory(dir, &config.Directory{}, pin.Rule{}, pin.Scope{}, pin.Lock{}))
		isUnit[dir] = true
	}
	onlyServesUnits := dirsAbove(units) // such a terragrunt.hcl is for includes, unless it has a module or a source
	var templates []string
	for _, t := range plan.Targets { // a unit comes after the module in its directory
		switch dir := t.LockDir(); {
		case !t.Gathered || t.Config == nil:
		case t.Label != "" && (!g.Lock.Request.Behavior.RunsNamedTool || hasOwnVersion(t)):
		case t.IsUnit():
			needs[dir] = plan.Tools.ToolNeeds(t).WithModulesOf(needs[dir])
			isUnit[dir], onlyServesUnits[dir] = true, false
			if t.Unit.Template != "" {
				templates = append(templates, pin.LockDirOf(t.Unit.Template))
			}
		default:
			needs[dir] = plan.Tools.ToolNeeds(t)
			onlyServesUnits[dir] = false
		}
	}
	for _, dir := range templates {
		onlyServesUnits[dir] = true
	}
	for dir := range isUnit {
		n := needs[dir]
		n.IsDeployed = !onlyServesUnits[dir]
		needs[dir] = n
	}
	return needs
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
