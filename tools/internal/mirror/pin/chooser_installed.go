package pin

import (
	"maps"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/support/debuglog"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Plain Terraform keeps the modules that init has installed. So prod may have been applied with net 1.0.0 long after 1.1.0 was published,
// and its first lock must not upgrade it. This file selects those versions and commits.

// InstalledModule is a remote module that a plain init has installed in a directory.
type InstalledModule struct {
	Address string // such as module.app.module.net
	Source  string // the normalized source, without a subdirectory
	Subdir  string
	Version string // or the commit of a Git ref that may move. Empty if unknown: of several copies, init clones only the first
}

// addressesOf returns all addresses, such as module.a.module.net and module.b.module.net, of the workspace's module block that leads to a
// call. A local module is read once, however often it is called, but init installs its calls under each address.
func (c *Consumer) addressesOf(call config.RemoteCall) []string {
	addresses, local := []string{call.Address}, slices.Concat(c.Config.Local, c.Config.InSource)
	slices.SortStableFunc(local, func(a, b config.Call) int { return len(b.Address) - len(a.Address) }) // inner calls first
	for _, read := range filter(local, func(l config.Call) bool { return l.Address != "" && isBelow(call.Address, l.Address) }) {
		for _, address := range addresses {
			for _, other := range filter(local, func(l config.Call) bool { return l.Dir == read.Dir && l.Address != read.Address }) {
				if isBelow(address, read.Address) {
					addresses = append(addresses, other.Address+strings.TrimPrefix(address, read.Address))
				}
			}
		}
	}
	return addresses
}

// isBelow reports whether a module address is inside the module at parent.
func isBelow(address, parent string) bool { return strings.HasPrefix(address, parent+".") }

// installedFor returns the copies of the package source that init may have installed for a call. A direct call matches by its address.
//
// Facts do not name the calls in a remote module, so a nested call matches every copy below a copy of its parent. That must be a copy which
// init would keep: once it replaces a module, it also installs all nested modules anew. The source of a unit contains every address.
func (in Input) installedFor(c *Consumer, call config.RemoteCall, source string) []InstalledModule {
	all := filter(in.Installed[c.LockDir()], func(m InstalledModule) bool { return m.Source == source })
	switch {
	case len(all) == 0:
		return nil
	case !call.IsNested:
		addresses := c.addressesOf(call)
		return filter(all, func(m InstalledModule) bool { return slices.Contains(addresses, m.Address) })
	case call.Parent.IsUnitSource():
		return all
	}
	parents := in.keptByInit(c, *call.Parent)
	return filter(all, func(m InstalledModule) bool {
		return slices.ContainsFunc(parents, func(parent InstalledModule) bool { return isBelow(m.Address, parent.Address) })
	})
}

// keptByInit returns the installed copies of a call that init would not replace, because they have its source and an allowed version.
func (in Input) keptByInit(c *Consumer, call config.RemoteCall) []InstalledModule {
	source, r := sourceOf(sourceQuestion{call.Source, in.Now.Tool}), ParseModule(call.Source, call.Version, in.Now.Tool)
	return filter(in.installedFor(c, call, source.Package), func(m InstalledModule) bool {
		return path.Clean(m.Subdir) == path.Clean(source.Subdir) && (r.Source == "" || r.Allows(m.Version))
	})
}

// withoutStaleModules returns Input.Installed without the directories whose installed modules cannot be the deployed ones, because they
// contradict the configuration or the committed .terraform.lock.hcl. For example, a laptop has net 1.0.0, which requires aws ~> 5.0, and a
// colleague has since committed aws 6.0.0. Keeping net would downgrade aws, or fail.
func (c chooser) withoutStaleModules() map[string][]InstalledModule {
	current := maps.Clone(c.Installed)
	for _, consumer := range filter(c.Consumers, (*Consumer).hasConfig) {
		isStale := func(call config.RemoteCall) bool {
			return (consumer.IsContradicted() || consumer.rejectsCommitted(call)) && c.keepsInstalled(consumer, call)
		}
		if dir := consumer.LockDir(); len(current[dir]) > 0 && slices.ContainsFunc(consumer.Config.Calls, isStale) {
			debuglog.Print("the installed modules are ignored", "directory", dir, "because", "they contradict its providers")
			delete(current, dir)
		}
	}
	return current
}

// rejectsCommitted reports whether a called module excludes a provider version in the consumer's committed .terraform.lock.hcl.
func (c *Consumer) rejectsCommitted(call config.RemoteCall) bool {
	isRejected := func(source string) bool { return rejects(call, source, c.Config.Locked[source]) }
	return !c.Directory().DependencyLock.IsUntracked && xslices.Any(maps.Keys(c.Config.Locked), isRejected)
}

// keepsInstalled reports whether a call gets the version or commit that init has installed.
func (c chooser) keepsInstalled(consumer *Consumer, call config.RemoteCall) bool {
	if branch := branchOf(call.Source, c.Now.Tool); branch != "" {
		return c.chosenCommit(consumer, branch).isInstalled
	}
	return c.chooseCall(consumer, call).IsInstalled()
}

// InstalledVersions returns the versions that init has installed for the call of a use, whether or not its constraint allows them. The
// result includes the versions of all calls that share the use's block: calls with the same site, and nested calls with the same
// constraint.
func (in Input) InstalledVersions(c *Consumer, use Use) []string {
	if len(in.Installed[c.LockDir()]) == 0 {
		return nil
	}
	copies := in.installedFor(c, use.Call, use.Source)
	for _, call := range c.callsInDirectory() {
		if call.Site == use.Call.Site && sourceOf(sourceQuestion{call.Source, in.Now.Tool}).Package == use.Source {
			copies = append(copies, in.installedFor(c, call, use.Source)...)
		}
	}
	return xslices.Map(copies, func(m InstalledModule) string { return m.Version })
}

// InstalledCommits returns the distinct commits of a Git ref that init has cloned for a directory's module blocks, or inside their modules.
// It ignores the copies of deleted blocks. It does not look at the directory's nested calls, because those depend on the commit that is
// chosen.
func (in Input) InstalledCommits(c *Consumer, ref string) (commits []string) {
	if len(in.Installed[c.LockDir()]) == 0 {
		return nil
	}
	for _, call := range filter(c.callsInDirectory(), func(call config.RemoteCall) bool { return !call.IsNested }) {
		inside := config.RemoteCall{IsNested: true, Parent: &call}
		for _, m := range slices.Concat(in.installedFor(c, call, ref), in.installedFor(c, inside, ref)) {
			commits = append(commits, without(only(m.Version), commits)...)
		}
	}
	return commits
}

// keptInstalled returns, by consumer, the uses of the registry module calls that keep the version which init has installed.
func (c chooser) keptInstalled() Versions {
	kept := Versions{}
	for _, consumer := range filter(c.Consumers, (*Consumer).hasConfig) {
		if len(c.Installed[consumer.LockDir()]) > 0 {
			uses := xslices.Map(consumer.Config.Calls, func(call config.RemoteCall) Use { return c.chooseCall(consumer, call) })
			kept[consumer] = filter(uses, Use.IsInstalled)
		}
	}
	return kept
}

// keptVersions returns the versions that init has installed for a call of a registry module, except those that cannot be locked. It returns
// nil for a library whose installed modules were never deployed; see libraries.hasStrayModules.
func (c chooser) keptVersions(consumer *Consumer, use Use) []string {
	if c.libraries.hasStrayModules[consumer] {
		return nil
	}
	return filter(c.InstalledVersions(consumer, use), func(version string) bool {
		return c.answers.unrecalled[Requirement{Module, use.Source, version}] == nil
	})
}

// keepCommit returns the commit of a branch that init has installed in a directory, provided that the branch's first-parent history has it.
// Otherwise it returns the tip. A directory has one commit, so it also gets the tip if its calls have several installed. And it does if a
// call is not installed from that branch, or is the source of a unit: plain tools would give that call the tip.
func (c chooser) keepCommit(consumer *Consumer, q branchQuestion, installed []string) commitChoice {
	lacksCopy := func(call config.RemoteCall) bool {
		return !call.IsNested && branchOf(call.Source, c.Now.Tool) == q.branch && len(c.installedFor(consumer, call, q.branch)) == 0
	}
	if len(installed) > 1 || slices.ContainsFunc(consumer.callsInDirectory(), lacksCopy) {
		return c.askForTip(q)
	}
	choice := c.ask(q, askForHistory, func(tip module.Tip) string { return tip.Find(installed[0]) })
	if choice.open == noInquiry && !choice.isMissing && (choice.commit == "" || choice.commit == c.answers.tips[q.branch].Commit) {
		return c.askForTip(q) // the branch has not moved since, or a check would refuse the commit
	}
	return choice
}

// IsInstalled reports whether a call keeps the version that init has installed.
func (use Use) IsInstalled() bool { return use.Kind == Module && use.origin == Untracked }

// awaitsInstalled reports whether a directory with installed modules has a call that this run has failed to lock, as during an outage. Such
// a directory gets no record yet, because with a record the next run would ignore its installed modules.
func (p *Plan) awaitsInstalled(c *Consumer) bool {
	return len(p.Installed[c.LockDir()]) > 0 && slices.ContainsFunc(c.Config.Calls, func(call config.RemoteCall) bool {
		return call.Found == nil && p.answers.hasFailure(packageOfCall(call.Source, p.Now.Tool))
	})
}
