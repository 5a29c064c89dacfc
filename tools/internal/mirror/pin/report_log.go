package pin

import (
	"cmp"
	"fmt"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/support/debuglog"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// reasons explain each Origin in the debug log.
var reasons = [...]string{
	Requested: "it is the newest release that the constraints allow",
	LockFile:  "the committed .terraform.lock.hcl has it",
	Pinned:    "the directory has it locked already, and its constraints still allow it",
	Inherited: "the other targets of the module have it",
	Untracked: "init has installed it, and the directory had no locked version",
	Callers:   "the module's callers use it",
	Entries:   "a hand-written requirement has it",
	Workspace: "another directory uses it, and this one has no allowed version locked",
	Published: "it is the newest allowed release, and no allowed version is locked",
	Nowhere:   "no allowed version is known",
}

// LogVersions writes to the debug log why each consumer of a plan gets its versions and commits.
func (c *Catalog) LogVersions(p *Plan) {
	if !debuglog.IsOn() {
		return
	}
	chooser := c.chooserFor(p)
	for _, consumer := range p.Consumers {
		for _, use := range p.Versions[consumer] {
			if use.Version == "" && !hasVersions(use.Source) {
				continue
			}
			var cause Cause
			if isChange(use.Old, use.Version) {
				cause = use.Cause
			}
			debuglog.Print("version to lock", "directory", consumer.Name(), "source", use.Source, "constraint", use.Constraint,
				"had", use.Old, "gets", use.Version, "because", p.reasonFor(use), "cause_of_change", cause,
				"upgrade", chooser.describeUpgrade(chooser.upgrades(consumer, use), chooser.isUpgraded(consumer, use)),
				"constraints_from", p.describeWants(consumer, use))
		}
		for _, call := range consumer.Config.Calls {
			if branch := branchOf(call.Source, p.Now.Tool); branch != "" {
				had, gets := chooser.revisions(consumer, call)
				isAsked := p.Upgrade.replaces(Module, branch, p.Now.Tool) || p.Upgrade.movesBranch(consumer, branch)
				isHeld := c.held[forAllCallers(branch)] || c.held[inDirectory(consumer.LockDir(), branch)]
				debuglog.Print("commit to lock", "directory", consumer.Name(), "source", branch, "call", call.Site, "had", had, "gets", gets,
					"upgrade", chooser.describeUpgrade(isAsked, !isHeld))
			}
		}
	}
	for _, hold := range c.Holds(p) {
		debuglog.Print("upgrade held back", "directory", hold.Dir, "source", hold.Source, "version", hold.Version, "because", hold.Reason)
	}
}

// describeUpgrade says how --upgrade concerns a use.
func (c chooser) describeUpgrade(isAsked, isPossible bool) string {
	switch {
	case !c.Upgrade.IsRequested():
		return "the command has no --upgrade"
	case !isAsked:
		return "--upgrade and --root do not select this directory and source"
	case !isPossible:
		return "requested, but held back"
	}
	return "requested"
}

// reasonFor says where the version of a use comes from.
func (p *Plan) reasonFor(use Use) string {
	switch {
	case use.origin == Requested && p.Upgrade.Sources[use.Source] != "":
		return "--upgrade names it"
	case use.origin == Requested && len(p.Upgrade.Like) > 0:
		return "the counterpart in --like decides"
	}
	return reasons[use.origin]
}

// describeWants says where each part of a use's constraint comes from. For a part inside a remote module, that is the module's call.
func (p *Plan) describeWants(consumer *Consumer, use Use) string {
	if use.Kind == Module {
		return fmt.Sprintf("%s:%d", use.Call.File, use.Call.Line)
	}
	return strings.Join(xslices.Map(consumer.JointWants(use, p.Now.Tool), func(w config.Want) string {
		return fmt.Sprintf("%s from %s, at %s:%d", cmp.Or(w.Text, "any version"), cmp.Or(w.Module, "the directory"), w.File, w.Line)
	}), "; ")
}
