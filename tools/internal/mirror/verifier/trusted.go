package verifier

import (
	"encoding/json"
	"maps"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/mirror/module"
)

// Rule: a run takes its facts from the working tree's lock file, or from the base's if it has a base. Those facts are *binding*: an answer
// of a source must not contradict them. Some of them are also *trusted*, and then the source is not asked at all. The table in doc.go lists
// them for each mode.
//
// For example, a pull request changes the checksums of acme/widget 1.0.0, and leaves those of acme/gadget alone. `--check --base` trusts
// the base's facts about gadget. It asks the registry about widget, and the answer must agree with the base's checksums and signer. The
// pull request's own checksums pass only if compare.go finds them equal to the result.

// factSets are the facts that earlier runs have recorded, by where they come from and by what they mean for this run.
type factSets struct {
	lockfile       *lockfile.Bazel // MODULE.bazel.lock in the working tree
	hasFacts       bool            // the Bazel that wrote it supports facts
	isJustRecorded bool            // see Options.IsJustRecorded

	workingTree fact.Facts // the facts of that file
	decided     fact.Facts // workingTree, with the job's Record laid over it
	committed   fact.Facts // the facts of the base, or of HEAD if the run has no base

	binding         fact.Facts // what the resolvers are given, and what no answer may contradict
	bindingAsStored fact.Facts // binding, without the job's Selections and MergeEvidence

	unchangedSinceHEAD map[fact.Key]bool // the versions that an incremental run trusts, by versionOf
}

// readFactSets reads the facts of the working tree and the committed ones. A base that cannot be read is an error. HEAD is only a second
// source of signers and a way to save requests, so a run without a base goes on with a warning.
func readFactSets(job Job, report *Report) (factSets, error) {
	known, err := readLockfile(job, report)
	if err != nil {
		return known, err
	}
	known.committed, err = job.Committed()
	switch {
	case err != nil && job.Base != "":
		return known, err
	case err != nil:
		report.warn("the committed MODULE.bazel.lock cannot be read, so its signers are ignored: %v", err)
	}
	known.committed = withConvertedTemplates(known.committed, known.workingTree)
	known.isJustRecorded = job.IsJustRecorded
	known.decided = job.Record.Over(known.workingTree)
	known.bindingAsStored = bindingFacts(known.decided, known.committed, job.Base != "")
	if !known.hasFacts {
		maps.Copy(known.bindingAsStored, selectionsOf(job.Request))
	}
	known.binding = withChoices(known.bindingAsStored, job)
	known.unchangedSinceHEAD = known.unchangedVersions(job)
	return known, nil
}

// withConvertedTemplates takes the working tree's facts that are the committed ones without the text of their templates. That is no change,
// and a server could not confirm an annotated tag that has moved since.
func withConvertedTemplates(committed, workingTree fact.Facts) fact.Facts {
	all := maps.Clone(committed)
	for key, raw := range committed {
		var calls fact.ModuleCalls
		if fact.ParseKey(key).Topic != fact.CallsTopic || json.Unmarshal(raw, &calls) != nil || calls.Template == nil {
			continue
		}
		calls.Template = module.WithoutText(calls.Template)
		if fact.Same(fact.Encode(calls), workingTree[key]) {
			all[key] = workingTree[key]
		}
	}
	return all
}

// bindingFacts returns the stored facts that are binding.
//
//   - Without a base, those are the working tree's. HEAD adds the signers that the working tree lacks, so that deleting the lock file does
//     not give a provider a new first use.
//   - With a base, those are the base's, because the author of the change under review can edit the working tree. The working tree still
//     selects the versions, since changing them is what a pull request is for.
func bindingFacts(workingTree, committed fact.Facts, hasBase bool) fact.Facts {
	binding := fact.Facts{}
	for key, raw := range committed {
		if hasBase || fact.ParseKey(key).Topic == fact.SignerTopic {
			binding[key] = raw
		}
	}
	for key, raw := range workingTree {
		if !hasBase || fact.ParseKey(key).Topic == fact.SelectionTopic {
			binding[key] = raw
		}
	}
	return binding
}

// withChoices returns the facts with the versions that package pin has selected. In the mode Write it also adds the facts that a merge has
// lost, so that they are binding.
//
// A check does not add them, because they would pass for facts of the base. With a base, a binding fact is trusted unless the working tree
// has another value. The working tree has no value for a lost fact, so that fact would be trusted without being verified.
func withChoices(facts fact.Facts, job Job) fact.Facts {
	facts = maps.Clone(facts)
	if job.Mode == Write {
		maps.Copy(facts, job.MergeEvidence)
	}
	for key, version := range job.Selections {
		facts.Set(key, fact.Selection{Version: version})
	}
	return facts
}

// isTrusted returns a function that reports whether a binding fact is used without a request.
func (known factSets) isTrusted(job Job) func(key string) bool {
	return func(key string) bool {
		switch {
		case fact.ParseKey(key).Topic == fact.SelectionTopic:
			return true // a selected version is a decision, which no registry can confirm
		case job.Base != "":
			// The base's fact is trusted unless the working tree has another value, which only the source can judge. A working tree that
			// lacks the fact makes no such claim. If the fact is still needed, compare.go reports that it is missing.
			return known.decided[key] == nil || fact.Same(known.decided[key], known.binding[key])
		}
		return known.unchangedSinceHEAD[versionOf(key)] // only an incremental run has any; see incremental.go
	}
}
