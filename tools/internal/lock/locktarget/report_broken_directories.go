package locktarget

import (
	"context"
	"maps"
	"path"
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/verifier"
)

// brokenConsumers returns the directories that are invalid, or that need a provider or module which cannot be locked. c is the first
// choice, which still has the failed versions. A directory whose upgrade was only held back still works, and is omitted. For the lock
// target, it returns only directories under a pattern, since the user has listed the others on purpose.
func brokenConsumers(g gathered, catalog *pin.Catalog, c, final choice, rows []verifier.Row) (broken []*pin.Consumer) {
	failed := failedEntries(g, c.command, rows)
	// The two plans may differ in their consumers, if a stack's template was held back.
	isIncomplete := map[string]bool{}
	for _, consumer := range final.plan.Consumers {
		isIncomplete[consumer.Name()] = final.plan.Versions.IsIncomplete(consumer)
	}
	for _, consumer := range c.plan.Consumers {
		if consumer.IsRoot || c.command == lockCommand && !consumer.IsMatched {
			continue
		}
		if c.plan.Upgrade.IsRequested() && !isIncomplete[consumer.Name()] {
			continue
		}
		needs := func(e pin.Entry) bool { return c.plan.Needs(consumer, e) }
		if !consumer.IsValid() || slices.ContainsFunc(failed, needs) || c.command.mayExclude(catalog.FailedModule(c.plan, consumer)) {
			broken = append(broken, consumer)
		}
	}
	return broken
}

// lockInHead returns the locked versions in the last commit, or nil if there is no commit or it has locked nothing. The working tree cannot
// tell whether anything was locked before, since a failed run locks what it can.
func lockInHead(ctx context.Context, g gathered) *pin.State {
	head, err := g.pastRecords(g.scope.consumers, g.input.Now.Book).At(ctx, "HEAD")
	if err != nil || !hasLocked(g, head) { // there may be no commit
		return nil
	}
	return head
}

// hasLocked reports whether a commit has locked any version, in any format.
func hasLocked(g gathered, commit *pin.State) bool {
	listsVersions := slices.ContainsFunc(slices.Collect(maps.Values(commit.Lists)), pin.Lists.HasVersions)
	followsHandWritten := g.input.HandWritten && len(commit.Lists) > 0 // a rule without versions gets those of the list in MODULE.bazel
	return commit.MirrorJSON.IsGenerated() || len(commit.Book) > 0 || listsVersions || commit.IsCorrupt || followsHandWritten
}

// notLockedInHead returns the consumers that the last commit has not locked, for which an exclusion is safe to offer. After a typo in prod,
// an exclusion would discard prod's versions, and the check would no longer cover it. It returns none if a locked or edited directory has
// vanished, since any of the consumers may be that directory after a move.
func notLockedInHead(ctx context.Context, g gathered, consumers []*pin.Consumer) []*pin.Consumer {
	if len(consumers) == 0 {
		return nil
	}
	head := lockInHead(ctx, g)
	if head == nil {
		return consumers
	}
	named, isCalled := slices.Collect(maps.Keys(head.Book)), calledDirectories(g.checkout, g.scope.consumers)
	isEdited, _ := g.history(nil).Edited(ctx) // Git has just read HEAD
	if hasVanished(g, slices.AppendSeq(slices.Clone(named), maps.Keys(isEdited))) {
		return nil // a move to another depth breaks relative sources, and any of the consumers may be the moved directory
	}
	return slices.DeleteFunc(slices.Clone(consumers), func(c *pin.Consumer) bool {
		_, hasRule := head.Lists[c.Label]
		switch dir := c.LockDir(); {
		case hasRule, slices.Contains(named, dir):
			return true
		case head.Lacks(c.Dir):
			return false
		case head.IsCorrupt: // as with committed conflict markers
			return true
		default:
			// The lock does not name a directory that requires nothing, or a shared module that only calls local ones. Unlike those, an
			// example that has never been locked has no caller, and fails without an edit.
			return isCalled[dir] || isEdited[dir]
		}
	})
}

// hasVanished reports whether any of dirs has been moved or deleted: it has no consumer and no configuration, and is not merely left out of
// the checkout.
func hasVanished(g gathered, dirs []string) bool {
	isTarget := map[string]bool{} // a stack's unit is one, although it is not on the disk
	for _, c := range g.scope.consumers {
		isTarget[c.LockDir()] = true
	}
	return slices.ContainsFunc(dirs, func(dir string) bool {
		isTestsOfTarget := path.Base(dir) == "tests" && isTarget[path.Dir(dir)]
		if isTarget[dir] || isTestsOfTarget || g.input.Absent[dir] {
			return false
		}
		return !g.hasConfiguration(dir)
	})
}

// exclusions returns the directives, as lines for the top-level BUILD file, that exclude the given consumers from locking. directive is the
// kind to use where there is a choice.
func exclusions(g gathered, consumers []*pin.Consumer, directive string) (lines []string) {
	isCalled := calledDirectories(g.checkout, g.scope.consumers)
	for _, c := range consumers {
		switch {
		case c.IsUnit() && c.Unit.Template != "":
			lines = append(lines, buildtree.ExclusionByName(c.LockDir()))
		case c.IsUnit() && c.Unit.Stack != "": // that file is invalid
			lines = append(lines, g.rules.tree.UnitExclusion(c.Unit.Stack, buildtree.Exclude))
		case c.IsUnit() && isCalled[c.LockDir()]: // a stray file in a module, which stays locked for its callers
			lines = append(lines, buildtree.ExclusionByName(c.Dir))
		case c.IsUnit():
			lines = append(lines, g.rules.tree.UnitExclusion(c.Dir, directive))
		case g.rules.tree.Dirs[c.Dir] != nil:
			lines = append(lines, g.rules.tree.Exclusions(c.Dir, directive)...)
		}
	}
	return distinct(lines)
}

// failedEntries returns the provider requirements of the failed rows for which excluding a directory may help; see mayExclude. It omits a
// version that is locked already, because that only needs its registry to answer again.
func failedEntries(g gathered, cmd command, rows []verifier.Row) (entries []pin.Entry) {
	for _, row := range rows {
		if row.Error == nil || !cmd.mayExclude(row.Error) {
			continue
		}
		e := pin.Entry{Kind: pin.Provider, Source: row.Source, Constraint: row.Constraint, Version: row.Version}
		if g.facts[fact.VerifiedKeyOf(e.Source, e.Selected(g.facts))] == nil {
			entries = append(entries, e)
		}
	}
	return entries
}

// mayExclude reports whether the report may propose to exclude a directory that has failed with err. For the lock target, that is any error
// except a cancellation, a local fault, a too recent release, or a refusal by verification, which must be investigated. For sync it is only
// "not found", because the directory would also lose its targets, which is no answer to an outage or a missing token.
func (cmd command) mayExclude(err error) bool {
	if err == nil {
		return false
	}
	kind := fact.KindOf(err)
	if cmd == syncCommand {
		return kind == fact.NotFound
	}
	return !kind.Refused() && !slices.Contains([]fact.Kind{fact.Canceled, fact.Local, fact.TooYoung}, kind)
}
