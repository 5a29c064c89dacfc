package verifier

import (
	"encoding/json"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Rule: a check passes if each fact in the working tree equals the wanted fact (see wanted.go). The main exception is a check with a base:
// a fact that is the same in the base passes even if it is outdated or unneeded, because the change under review is not its cause.
//
// For example, a pull request changes the URL of a package. The registry names another URL, so the verdict is contradicted.
//
// This file gives each fact a verdict, and compare_report.go puts the verdicts into words.

// verdict is what a check makes of one fact. Every verdict but accepted fails the check.
type verdict int

const (
	accepted        verdict = iota + 1
	droppedUpgrade          // a merge has put the base's module in the place of the branch's
	outdated                // the mode Write would add or renew the fact, or select another version
	lost                    // the fact is committed, and should be restored instead of locked anew
	unverifiable            // nothing confirms the fact, because its source has failed
	unprovenSigner          // no locked version has this signer
	unneeded                // the mode Write would remove the fact
	inDoubt                 // the policy no longer accepts the fact
	leftOver                // the fact is the base's, but its package is not
	contradicted            // the source says something else
	differsFromBase         // verifying has failed, and the wanted fact is merely that of the base
)

// comparison is all that the verdicts of a check depend on.
type comparison struct {
	job   Job
	known factSets
	found findings

	current fact.Facts // the working tree's facts, without the private URLs, which only get a warning
	wanted  fact.Facts

	failedSources   map[string]bool
	changedPackages map[fact.Key]bool // see factSets.changedPackages
	hasNewFacts     bool              // the working tree has a fact that differs from the committed one
}

func newComparison(job Job, known factSets, found findings, wanted fact.Facts) comparison {
	isNew := func(key string) bool { return !fact.Same(known.workingTree[key], known.committed[key]) }
	return comparison{
		job: job, known: known, found: found,
		current:         withoutPrivateURLs(job, known.workingTree),
		wanted:          wanted,
		failedSources:   found.failedSources(),
		changedPackages: known.changedPackages(),
		hasNewFacts:     slices.ContainsFunc(slices.Collect(maps.Keys(known.workingTree)), isNew),
	}
}

// judge returns the verdict on one fact. Here and in the three functions that follow, the first case that applies decides.
func (c comparison) judge(key string) verdict {
	about := fact.ParseKey(key)
	current, wanted := c.current[key], c.wanted[key]
	switch {
	case wanted != nil && c.isAsInBase(key) && isRecovered(c.job, key, current):
		return droppedUpgrade // this comes first, because the wanted fact is the base's too, and so is equal
	case fact.Same(current, wanted):
		return accepted
	case about.Topic == fact.RetryTopic:
		return accepted // the extension's mark for a missing answer locks nothing
	case current == nil:
		return c.judgeMissing(key, about)
	case wanted == nil:
		return c.judgeUnwanted(key, about)
	}
	return c.judgeChanged(key, about)
}

// judgeMissing decides on a wanted fact that the working tree lacks. The verdicts outdated and lost both fail the check, and differ in
// their advice: outdated says to lock again, and lost says to restore the committed fact.
func (c comparison) judgeMissing(key string, about fact.Key) verdict {
	switch {
	case about.Topic == fact.HashTopic && len(c.job.DependencyLocks) == 0:
		return accepted // only a .terraform.lock.hcl needs h1: hashes
	case about.Topic == fact.SignerTopic && !c.found.requires(about.Source):
		return accepted // the base may be newer, and know more providers
	case c.known.committed[key] == nil:
		// There is nothing to restore.
		return outdated
	case isDecision(about) && c.job.Record[key] == "":
		// Locking again could give the fact another value.
		return lost
	case c.hasNewFacts:
		// Locking again gives the same value, whereas restoring the file would discard the working tree's new facts. For example, this
		// change upgrades the last user of widget 1.0.0 and drops its facts, while another change adds a directory that needs them.
		return outdated
	}
	// The working tree has only lost facts, so restoring the file discards nothing.
	return lost
}

// judgeUnwanted decides on a fact of the working tree that is not wanted.
func (c comparison) judgeUnwanted(key string, about fact.Key) verdict {
	switch {
	case c.isAsInBase(key) && !c.hasChangedPackage(key):
		return accepted // whoever could change the base is trusted
	case c.job.Base == "" && isOrphanedHash(about, c.known.workingTree):
		return accepted // locking that version would discard these hashes
	case fact.IsStackKey(key):
		return accepted // nothing reads it, and an upgrade of rules_tf_mirror must not fail the check
	case c.failedSources[about.Source]:
		return unverifiable
	case about.Topic == fact.SignerTopic && !c.found.requires(about.Source):
		return unprovenSigner
	}
	return unneeded
}

// judgeChanged decides on a fact of the working tree that has another value than the wanted one.
func (c comparison) judgeChanged(key string, about fact.Key) verdict {
	// A selection that package pin has changed must fail the check, even if the base has it too. For example, a merge has taken the
	// base's lock file, and choosing has recovered the branch's upgrade. Builds would still use the base's version.
	isChosen := c.job.Selections[key] != ""
	switch {
	case c.found.isInDoubt(key):
		return inDoubt
	case c.known.workingTree.HasStaleCalls(key) && (!c.isAsInBase(key) || c.hasChangedPackage(key)):
		return outdated // no run uses that fact, so the mode Write reads the module again
	case c.isAsInBase(key) && c.hasChangedPackage(key):
		return leftOver
	case c.isAsInBase(key) && !isChosen:
		return accepted // whoever could change the base is trusted
	case about.Topic == fact.CallsTopic && isFromEarlierRelease(c.current[key], c.wanted[key], c.known.committed[key]):
		return accepted // an upgrade of rules_tf_mirror must not fail the check
	case about.Topic == fact.SelectionTopic:
		return outdated
	case c.found.Facts[key] != nil:
		return contradicted
	}
	return differsFromBase
}

func (c comparison) isAsInBase(key string) bool {
	return c.job.Base != "" && fact.Same(c.known.workingTree[key], c.known.committed[key])
}

func (c comparison) hasChangedPackage(key string) bool { return c.changedPackages[versionOf(key)] }

// changedPackages returns the versions whose packages or checksums differ from the committed ones, by versionOf. The base does not vouch
// for the other facts of such a version. For example, a pull request upgrades a module's Git branch, and meanwhile main records the calls
// of another subdirectory at the former commit. Git merges both, but those calls describe other files.
func (known factSets) changedPackages() map[fact.Key]bool {
	changed := map[fact.Key]bool{}
	for key, raw := range known.workingTree {
		topic := fact.ParseKey(key).Topic
		if (topic == fact.PackageTopic || topic == fact.VerifiedTopic) && !fact.Same(raw, known.committed[key]) {
			changed[versionOf(key)] = true
		}
	}
	return changed
}

// isDecision reports whether a new run could rightly give a lost fact another value: a new key, a newer version, or the tip of a branch.
func isDecision(about fact.Key) bool {
	switch about.Topic {
	case fact.SelectionTopic:
		_, err := provider.ParseVersion(about.Constraint)
		return err != nil // an exact version leaves no choice
	case fact.PackageTopic:
		return about.Version == "" // a module outside registries
	}
	return about.Topic == fact.SignerTopic
}

// isRecovered reports whether choosing has used other files of a module than the recorded ones, because one side of a merge has those
// files. A module outside registries has no selected version that would show this change.
func isRecovered(job Job, key string, recorded json.RawMessage) bool {
	var stored, chosen fact.ModulePackage
	if job.MergeEvidence[key] == nil ||
		json.Unmarshal(recorded, &stored) != nil || json.Unmarshal(job.FetchedModules[key], &chosen) != nil {
		return false
	}
	return chosen.Content != stored.Content
}

// isFromEarlierRelease reports whether a module's calls fact equals the wanted one, apart from members that earlier releases of
// rules_tf_mirror did not record. CallVariables, LockFile, ProvidersWithout and WithTests decide versions, so they must not go missing
// once they are committed.
func isFromEarlierRelease(recorded, wanted, committed json.RawMessage) bool {
	var calls, stored, before fact.ModuleCalls
	if json.Unmarshal(wanted, &calls) != nil || json.Unmarshal(recorded, &stored) != nil {
		return false
	}
	_ = json.Unmarshal(committed, &before) // the revision may lack the fact
	if stored.Template != nil && stored.Template.HasText() {
		stored.Template = module.WithoutText(stored.Template)
		recorded = fact.Encode(stored)
	}
	if stored.LockFile == nil && before.LockFile == nil {
		calls.LockFile = nil
	}
	if stored.PackageContent == "" { // as after a revert. The other members still have to be those of the package
		calls.PackageContent = ""
	}
	if stored.ProvidersWithout == nil && before.ProvidersWithout == nil {
		if calls.ProvidersWithout = nil; calls.WithTests != nil {
			calls.WithTests.ProvidersWithout = nil
		}
	}
	if stored.WithTests == nil && before.WithTests == nil {
		calls.WithTests = nil
	}
	if fact.Same(recorded, fact.Encode(calls)) {
		return true
	}
	wasRefused := slices.ContainsFunc(calls.CallVariables, func(call fact.NestedCall) bool { return call.Source == "" })
	if before.CallVariables == nil && !wasRefused {
		calls.CallVariables = nil
	}
	older := calls
	older.RequiredVersions = nil
	return fact.Same(recorded, fact.Encode(calls)) || fact.Same(recorded, fact.Encode(older))
}

// isOrphanedHash reports whether a fact has the h1: hashes of a version that is not locked. Such a fact does no harm by itself, because
// locking that version would discard it. However, a pull request must not add one: merged with another pull request that locks the version,
// it would give the base unverified hashes.
func isOrphanedHash(about fact.Key, recorded fact.Facts) bool {
	if about.Topic != fact.HashTopic {
		return false
	}
	about.Topic = fact.VerifiedTopic
	return !xslices.Any(maps.Keys(recorded), func(key string) bool { return fact.ParseKey(key) == about })
}
