package syncer

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/printable"
)

// callers returns the directories that run the call, and those that follow its branch through other calls.
// isEditable is false if only a remote module has the call.
func (j joinedBranch) callers(plan *pin.Plan) (own, others []string, isEditable bool) {
	for _, t := range plan.Targets {
		if t.Config == nil {
			continue
		}
		for _, call := range t.Config.Calls {
			switch {
			case call.Found == nil || call.Found.Package != j.source.Package:
			case call.Caller.Directory(plan.Now.MirrorDir) == j.dir:
				own = append(own, t.LockDir())
				isEditable = isEditable || !call.IsNested
			default:
				others = append(others, t.LockDir())
			}
		}
	}
	return distinct(own, []string{j.dir}), distinct(others), isEditable
}

// branchWarnings returns a warning for the calls that have replaced another ref. Calls that have changed alike share one.
func branchWarnings(plan *pin.Plan, joined []joinedBranch) (warnings []string) {
	alike := map[string][]joinedBranch{}
	for _, j := range joined {
		if len(j.formerRefs) > 0 {
			key := j.source.Package + " " + strings.Join(j.formerRefs, " ")
			alike[key] = append(alike[key], j)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(alike)) {
		var dirs, callers []string
		mayEdit := false
		for _, j := range alike[key] {
			own, others, isEditable := j.callers(plan)
			mayEdit = mayEdit || isEditable
			dirs, callers = append(dirs, own...), append(callers, others...)
		}
		dirs = distinct(dirs)
		callers = slices.DeleteFunc(distinct(callers), func(dir string) bool { return slices.Contains(dirs, dir) })
		for some := range slices.Chunk(dirs, 15) { // a longer warning would be cut, and a reviewer must see prod
			warnings = append(warnings, alike[key][0].describe(some, callers, mayEdit))
		}
	}
	return warnings
}

func (j joinedBranch) describe(dirs, otherCallers []string, isEditable bool) string {
	former := strings.Join(j.formerRefs, " and ")
	lines := []string{fmt.Sprintf("%s: the plan may undo changes that %s had, because %s stays at its locked commit %.12s.",
		strings.Join(dirs, ", "), former, module.Shown(j.source.Package), j.commit)}
	if j.tip == "" {
		lines = append(lines, j.whyNoTip+" whether that is still the branch's latest commit.")
	} else {
		lines = append(lines, "The branch's latest commit is "+j.tip)
	}
	named := ""
	if len(otherCallers) > 0 {
		named = " (" + printable.Few(otherCallers) + ")"
	}
	lines = append(lines, "To upgrade the branch, which also upgrades its other callers"+named+", run:",
		"    "+module.UpgradeCommand(j.source))
	if isEditable {
		edit := "set its ref to a commit"
		if j.source.IsShallow() {
			edit += " and remove depth"
		}
		lines = append(lines, "To change only this call instead, "+edit+", then run: bazel run "+hub.LockTarget())
	}
	return strings.Join(lines, "\n")
}

// branchNotes returns the alternatives for the new calls, which have no earlier commit to lose.
func branchNotes(plan *pin.Plan, joined []joinedBranch, known []Alternative) []Alternative {
	for _, j := range joined {
		hasNote := func(a Alternative) bool { return a.Source == j.source.Package && slices.Contains(a.Dirs, j.dir) }
		hasWarning := func(other joinedBranch) bool {
			return len(other.formerRefs) > 0 && other.dir == j.dir && other.source.Package == j.source.Package
		}
		if slices.ContainsFunc(joined, hasWarning) || slices.ContainsFunc(known, hasNote) {
			continue
		}
		own, _, _ := j.callers(plan)
		for _, dir := range own {
			known = withDirectory(known, Surprise{Reason: RefIsLocked, Source: j.source.Package, Version: j.commit}, dir)
		}
	}
	return known
}
