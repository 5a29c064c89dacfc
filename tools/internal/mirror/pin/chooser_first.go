package pin

import (
	"cmp"
	"fmt"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// This file gives a version to a use whose directory has no current block for it. Its only input from Git's history is Input.OfAbsent.

// place is a source in a directory. In some maps, the holder is a stack file.
type place struct{ holder, source string }

// withReturning restores an earlier version as the pin in a situation. If prod deletes a module call and adds it again, the call gets the
// version of its removed block, unless that is excluded or cannot be locked. If a call has moved here from another directory, it gets the
// version that it had there. Nothing is restored for a called library, or if the consumer's rule lists an allowed version.
func (c chooser) withReturning(consumer *Consumer, use Use, s situation) situation {
	if use.Newest(c.Now.listed(consumer, use)) != "" || consumer.hasCallers {
		return s
	}
	version := c.Now.removed(consumer, use)
	if version != "" && !c.Excluded.Has(use.Source, version) && c.answers.unrecalled[Requirement{use.Kind, use.Source, version}] == nil {
		s.pinned, s.old, s.isRecalled = only(version), "", true
	} else if from := c.formerHome(consumer, use.Call); from != nil && len(s.pinned) == 0 {
		s.pinned = only(use.Newest(c.Now.pinned(from, use)))
	}
	return s
}

// findMovedBlocks finds the modules that exactly one directory stops calling, and exactly one starts to call. It maps the new directory and
// the source to the former consumer. A team splits a state in that way, and its resources have been applied with the version of the former
// directory. A copy of prod removes nothing, so it never gets dev's version.
func findMovedBlocks(in Input, l libraries) map[place]*Consumer {
	losers, winners := map[string][]*Consumer{}, map[string][]*Consumer{} // by source
	for _, c := range except(filter(in.Consumers, (*Consumer).isGathered), l.isCalled) {
		if c.peer != nil && c.peer.Gathered && !c.IsUnit() { // the unit stands for both
			continue
		}
		for _, b := range in.Now.lostModules(c) {
			losers[b.Source] = slices.Compact(append(losers[b.Source], c))
		}
		for _, call := range c.callsInDirectory() {
			if source := sourceOf(sourceQuestion{call.Source, in.Now.Tool}).Package; !call.IsNested && !in.Now.has(c, source) {
				winners[source] = slices.Compact(append(winners[source], c))
			}
		}
	}
	moved := map[place]*Consumer{}
	for source, from := range losers {
		if to := winners[source]; len(from) == 1 && len(to) == 1 {
			moved[place{to[0].LockDir(), source}] = from[0]
		}
	}
	return moved
}

// lostModules returns the current blocks of the modules that a directory no longer calls.
func (s *State) lostModules(c *Consumer) tfversions.Blocks {
	isCalled := map[string]bool{}
	for _, call := range c.callsInDirectory() {
		isCalled[sourceOf(sourceQuestion{call.Source, s.Tool}).Package] = true
	}
	return s.Book[c.LockDir()].All().Where(func(b tfversions.Block) bool { return b.Kind == Module && b.IsCurrent() && !isCalled[b.Source] })
}

// formerHome returns the directory from which a call has moved to the consumer in this run, or nil. For a nested call, it looks at the
// workspace's module block that leads to the call.
func (c chooser) formerHome(consumer *Consumer, call config.RemoteCall) *Consumer {
	if len(c.moved) == 0 {
		return nil
	}
	for call.Parent != nil {
		call = *call.Parent
	}
	return c.moved[place{consumer.LockDir(), sourceOf(sourceQuestion{call.Source, c.Now.Tool}).Package}]
}

// usage has, by source, the distinct pairs of a constraint and a version that the consumers other than called libraries have. For a Git
// ref, the versions are commits.
type usage map[string][]Entry

// findUsage returns the constraints and versions that the consumers have in their records or lists, including the directories outside a
// sparse checkout. It skips called libraries. A version that is only in a .terraform.lock.hcl is left out: at the first lock, a directory
// without such a file has run the newest version instead.
func findUsage(in Input, l libraries) usage {
	u := usage{}
	add := func(r Requirement, version string) {
		if e := (Entry{Requirement: r, Version: version}); version != "" && !slices.Contains(u[r.Source], e) {
			u[r.Source] = append(u[r.Source], e)
		}
	}
	for _, c := range except(filter(in.Consumers, (*Consumer).hasConfig), l.isCalled) {
		for _, use := range c.beforeRun().required(in.Now.Tool) {
			add(use.Requirement, use.Newest(in.Now.pinned(c, use)))
		}
		for _, b := range in.Now.Book[c.LockDir()].All() { // this covers an unreadable directory, whose constraints are unknown
			if b.State == tfversions.Required {
				add(Requirement{b.Kind, b.Source, b.Version}, b.Version)
			}
		}
	}
	for _, b := range in.OfAbsent {
		add(Requirement{b.Kind, b.Source, b.Version}, b.Version)
	}
	return u
}

// OldestInUse returns a function that gives the oldest version which the directories use for a requirement's constraint, or "".
func OldestInUse(in Input) func(Requirement) string {
	in.Consumers = ownConsumers(in)
	return findUsage(in, findLibraries(in)).oldestFor
}

// oldestFor returns the oldest allowed version that any directory uses with the same constraint as r. Failing that, it considers the
// constraints that consist of some of r's conditions. It returns "" if there is none.
func (u usage) oldestFor(r Requirement) string {
	alike := filter(u[r.Source], func(e Entry) bool { return r.includes(e.Constraint) && r.Allows(e.Version) })
	if alike = xslices.Prefer(alike, func(e Entry) bool { return e.Constraint == r.Constraint }); len(alike) == 0 {
		return ""
	}
	return slices.MinFunc(versionsOf(alike)[r.Source], compareVersions)
}

// withOthers sets s.workspace to the versions that a use may take from other directories if it has no allowed version of its own. A new use
// gets the oldest version that others use for its constraint, because a newer one may be dev's trial. If a constraint excludes the use's
// former version, it is offered only newer versions, unless the constraint is exact.
func (c chooser) withOthers(consumer *Consumer, use Use, s situation) situation {
	s.workspace = c.locked[use.Source]
	if c.HandWritten || use.Newest(s.pinned) != "" {
		return s
	}
	byHand, _ := Choose(use.Requirement, Candidates{Entries: c.handWritten(entriesFor(use.Source, c.entries))})
	same, had := cmp.Or(c.inUse.oldestFor(use.Requirement), byHand), highest(s.pinned)
	isNewer := func(version string) bool { return compareVersions(version, had) > 0 }
	isLockedConstraint := slices.ContainsFunc(c.inUse[use.Source], func(e Entry) bool { return e.Requirement == use.Requirement })
	switch {
	case same != "" && had == "":
		s.workspace = only(same)
		// with_mirror may have guessed the version in the untracked file.
		if consumer.IsMatched && !consumer.Listed && c.Now.hasProviders(consumer) {
			s.untracked = nil
		}
	case same != "" && isNewer(same) && isLockedConstraint:
		s.workspace = only(same)
	case had != "" && !provider.HasExactTerm(use.Constraint):
		// After "!= 2.6.0", an older version may be that of a forgotten directory. And if a bot has proposed a version that a remote module
		// excludes, the block no longer says what the directory has had, so an older version may be a downgrade.
		s.workspace = filter(s.workspace, isNewer)
	}
	return s
}

// GiveUpRecalled gives up each version that a plan has restored from a removed block or from .terraform, if a registry denies it or
// verifying refuses it. It forgets that failure, and reports whether it has given up any version. The next plan chooses as if the directory
// had never had the version. A failure that may pass, such as a timeout, still fails the run.
func (c *Catalog) GiveUpRecalled(p *Plan, failures []Failure) bool {
	before := len(c.unrecalled)
	for _, f := range slices.Concat(c.FailedQueries, failures) {
		isRecalled := func(use Use) bool { return (use.IsRecalled || use.IsInstalled()) && use.Version == f.Version }
		hasIt := func(consumer *Consumer) bool {
			uses := slices.Clip(p.Versions[consumer])
			for _, call := range consumer.Config.Calls { // p.Versions lacks the calls that could not be resolved
				if call.Found == nil {
					uses = append(uses, c.chooserFor(p).chooseCall(consumer, call))
				}
			}
			return slices.ContainsFunc(uses.of(f.Source), isRecalled)
		}
		if (isDenied(f.Err) || fact.KindOf(f.Err).Refused()) && slices.ContainsFunc(filter(p.Consumers, (*Consumer).hasConfig), hasIt) {
			c.unrecalled[Requirement{f.Kind, f.Source, f.Version}] = f.Err
			// If something else needs the version, the next plan meets the failure again.
			isSame := func(other Failure) bool { return other.Source == f.Source && other.Version == f.Version }
			c.FailedQueries = except(c.FailedQueries, isSame)
			c.Failures[f.Source] = except(c.Failures[f.Source], isSame)
		}
	}
	return len(c.unrecalled) > before
}

// NotRecalled returns a warning for each earlier version that a directory does not get back, because GiveUpRecalled has given it up.
func (p *Plan) NotRecalled() (warnings []string) {
	for r, err := range p.answers.unrecalled {
		warnings = append(warnings, fmt.Sprintf(
			"a directory does not get its earlier version, %s %s, which cannot be locked: %v",
			Short(r.Source, p.Now.Tool), r.Constraint, err))
	}
	slices.Sort(warnings)
	return warnings
}
