package syncer

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/shell"
)

// withCappingModules adds to some errors which modules keep a provider below a required version, and how to upgrade them. Locking keeps a
// module's version, where a plain init in a new checkout would take a newer one.
func withCappingModules(problems []string, plan *pin.Plan) []string {
	var lines, upgrades, roots []string
	for _, t := range slices.DeleteFunc(slices.Clone(plan.Targets), (*pin.Target).IsValid) {
		leadsToCap := map[string]bool{} // by source. The caller of a nested module may allow only that module's old release
		for _, call := range slices.Backward(t.Joined().Calls) {
			if call.Found == nil {
				continue
			}
			caps := capsOf(call.Found, t.Joined(), plan.Now.Tool)
			lines = append(lines, caps...)
			if len(caps) == 0 && !slices.ContainsFunc(call.Found.Modules, func(m fact.Module) bool { return leadsToCap[m.Source] }) {
				continue
			}
			leadsToCap[call.Source] = true
			if call.Found.Version != "" {
				upgrades = append(upgrades, "--upgrade="+pin.Short(path.Dir(call.Found.Package), plan.Now.Tool))
				roots = append(roots, "--root="+cmp.Or(t.Label, "/"+path.Join("/", t.LockDir())))
			}
		}
	}
	if len(problems) == 0 || len(lines) == 0 {
		return problems
	}
	text := "These modules exclude the required version:\n    " + strings.Join(distinct(lines), "\n    ") +
		"\nTake a newer release of each. If the version or ref in your call does not allow one that fits, raise it."
	if len(upgrades) > 0 && !plan.HandWritten {
		text += " Then run:\n    bazel run " + hub.LockTarget() + " -- " + shell.Words(append(distinct(upgrades), distinct(roots)...)...)
	}
	return append(problems, text)
}

// capsOf describes the constraints of a module that end below what a directory requires elsewhere.
func capsOf(m *config.Remote, d *config.Directory, tool provider.Tool) (lines []string) {
	name := strings.TrimSpace(module.Shown(m.Source) + " " + m.Version)
	for a, wants := range d.Wants {
		own, _ := provider.ParseOptionalConstraint(m.Providers[a.String()])
		for _, want := range wants {
			if wanted, err := provider.ParseOptionalConstraint(want.Text); err == nil && own.EndsBelow(wanted) {
				lines = append(lines, fmt.Sprintf("%s requires %s %q", name, a.Short(tool), own))
			}
		}
	}
	return lines
}
