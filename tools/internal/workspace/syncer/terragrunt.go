package syncer

import (
	"path"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/wantedby"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/workspace/buildgen"
	"rules_tf_mirror/tools/internal/workspace/tgunits"
)

// unitTargets returns the sources of Terragrunt units. A check leaves them out until mirror_json names a unit, because earlier revisions
// did not lock them.
func unitTargets(co checkout, w *buildgen.Workspace, writes bool) []*pin.Target {
	recorded := map[string]bool{}
	for _, item := range co.mirror.file.Items {
		for _, reason := range item.WantedBy {
			if reason.Kind == wantedby.Required && config.IsUnitFile(reason.Place) {
				recorded[path.Join(path.Dir(co.mirror.name), reason.Place)] = true
			}
		}
	}
	if !writes && len(recorded) == 0 {
		return nil
	}
	return tgunits.Targets(w.Tree, recorded, pin.Recorded(co.files(), co.dir), &w.Findings)
}

// separateTerragrunt has Bazel ignore Terragrunt's caches. A check does not ask for that, because earlier revisions did not write it.
func separateTerragrunt(g gathered, writes bool, report *Report) error {
	w := g.rules.workspace
	changes := tgunits.Separate(w.Tree, g.hasFacts, &w.Findings) // no Bazel 7 has facts
	if !writes {
		return nil
	}
	for _, change := range changes {
		report.Changed = append(report.Changed, change.Path)
	}
	return w.Write(changes)
}
