package locktarget

import (
	"cmp"
	"fmt"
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

// cappingAdvice returns advice for invalid directories in which a remote module's constraint keeps a provider below a required version. It
// names those modules and the commands that upgrade them, and is nil if there are none. The advice is needed because locking keeps a
// module's version, where a plain init in a new checkout would select a newer one.
func cappingAdvice(plan *pin.Plan) []string {
	var lines, commands, upgrades, roots []string
	command := func(flags ...string) string { return "\n    " + hub.LockCommand(shell.Words(flags...)) }
	for _, c := range plan.Consumers {
		if c.Config == nil || c.IsValid() {
			continue
		}
		leadsToCap := map[string]bool{} // by source. The caller of a nested module may allow only that module's old release
		for _, call := range slices.Backward(c.Joined().Calls) {
			if call.Found == nil {
				continue
			}
			caps := capsOf(call.Found, c.Joined(), plan.Now.Tool)
			lines = append(lines, caps...)
			if len(caps) == 0 && !slices.ContainsFunc(call.Found.Modules, func(m fact.Module) bool { return leadsToCap[m.Source] }) {
				continue
			}
			leadsToCap[call.Source] = true
			source, _ := module.ParseSource(call.Source, plan.Now.Tool) // it has been found
			flag := "--upgrade=" + pin.Short(source.Package, plan.Now.Tool)
			switch {
			case (source.IsRegistry() || source.LooksLikeBranch()) && !plan.HandWritten:
				upgrades = append(upgrades, flag)
				for _, selected := range append(plan.LockedStackOf(c, source.Package), c) {
					roots = append(roots, selected.RootFlag())
				}
			case source.MayBeBranch(): // it gets a command of its own, which fails if a ref such as v1 is a tag
				scope := plan.FlagsForCalls(source.Package, isInInvalidConsumer)
				commands = append(commands, command(append([]string{flag}, scope...)...)+module.TagCaveat(source, scope))
			case source.IsRegistry(), !source.IsRelease(): // all directories share a hand-written entry, and the content of a URL
				commands = append(commands, command(flag))
			}
		}
	}
	if len(lines) == 0 {
		return nil
	}
	if commands = distinct(commands); len(upgrades) > 0 {
		flags := append(distinct(upgrades), distinct(roots)...)
		for _, pattern := range plan.Upgrade.Like {
			flags = append(flags, "--like="+pattern)
		}
		commands = append(commands, command(flags...))
		if len(plan.Upgrade.Like) == 0 {
			commands = append(commands, "\nTo select another directory's release instead of the newest, add --like=//DIRECTORY")
		} else {
			commands = append(commands, "\nIf the --like directories lack such a release too, upgrade them first.")
		}
	}
	return []string{"These modules keep a provider below the version that is required:\n    " + strings.Join(distinct(lines), "\n    "),
		"Each needs a release that lifts this limit. If the version or ref in your call does not allow that release, raise it. Then run:" +
			cmp.Or(strings.Join(commands, ""), "\n    "+hub.LockCommand())}
}

func isInInvalidConsumer(c *pin.Consumer, _ config.RemoteCall) bool { return !c.IsValid() }

// capsOf returns a line such as `acme/net/aws 1.0.0 requires hashicorp/aws "< 5.0"` for each provider constraint of the module m that
// allows only versions below another constraint of the directory d.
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
