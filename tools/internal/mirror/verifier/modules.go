package verifier

import (
	"context"
	"maps"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/trust"
)

// Rule: modules are unsigned, so package module verifies a fact that is not trusted by downloading the module again, and by comparing its
// files with that fact. Other files are a failure, unless an upgrade or the exception "changed" allows them.
//
// A Git branch moves, so the run does not verify its tip. It verifies the *proposed* commit, which is the one that the working tree or the
// upgrade names. For example, a pull request changes the commit of ?ref=main, and the check confirms that main has that commit.

// verifyModules returns an answer for each call of a remote module, including nested calls.
func (v *Verifier) verifyModules(ctx context.Context, job Job, known factSets) (*module.Result, error) {
	facts := fact.Facts{}
	maps.Copy(facts, job.FetchedModules)
	for key, raw := range known.binding {
		if facts[key] == nil || !known.binding.IsUnfetched(key) {
			facts[key] = raw
		}
	}
	excepted := map[string]bool{}
	for _, key := range moduleExceptions(job.Request) {
		excepted[module.ExceptedPackage(key, job.Request.Tool)] = true
	}
	return module.Run(ctx, module.Options{
		Tool: job.Request.Tool, Calls: job.Request.Modules, Direct: job.DirectModules,
		Facts: facts, Lockfile: known.workingTree, Source: job.Source,
		IsTrusted: known.isTrustedOfModules(job), OnChange: job.Decisions.OnChange,
		Proposed: known.proposedModules(job), Committed: func() fact.Facts { return known.committed }, Exceptions: excepted,
		Downloads: &v.modules, IsWriting: job.Mode == Write, Step: job.Step, RootFlags: job.RootFlags, Texts: job.Texts,
	})
}

// isTrustedOfModules is isTrusted for the facts about modules. To save downloads, it trusts three more kinds:
//
//   - A new fact that choosing has just made from its own download.
//   - A fact of a module whose upgrade is held back, and which therefore keeps its recorded package.
//   - With TrustsRecordedModules, a recorded package, unless a merge or a download has raised a doubt about it.
func (known factSets) isTrustedOfModules(job Job) func(key string) bool {
	isTrusted := known.isTrusted(job)
	return func(key string) bool {
		isNew := known.binding[key] == nil || known.binding.IsUnfetched(key) // so it is one of FetchedModules
		isInDoubt := job.MergeEvidence[key] != nil || job.FetchedModules[key] != nil
		switch {
		case isNew, isTrusted(key), job.Decisions.IsHeldBack(sourceOf(key)):
			return true
		case isInDoubt:
			return false
		}
		return job.TrustsRecordedModules && fact.ParseKey(key).Topic == fact.PackageTopic
	}
}

// proposedModules returns the facts to verify: those that choosing has fetched, or else those of the working tree. A module that an upgrade
// may replace has only the former. Choosing does not fetch hand-written entries, so such an entry then has no proposed fact.
func (known factSets) proposedModules(job Job) fact.Facts {
	proposed := maps.Clone(known.binding)
	if job.Base != "" {
		maps.Copy(proposed, known.decided)
	}
	for key := range proposed {
		if about := fact.ParseKey(key); about.Subject != fact.OfModule || job.Decisions.MayReplace(pin.Module, about.Source) {
			delete(proposed, key)
		}
	}
	maps.Copy(proposed, job.FetchedModules)
	return proposed
}

// moduleExceptions returns the keys of `exceptions` that may name a module.
func moduleExceptions(request *fact.Request) []string {
	policy, _ := trust.ParsePolicy(request.Policy, request.Tool) // verifying the providers has reported an invalid one
	return policy.ChangedModules()
}

// warnOfUnusedExceptions names the exceptions for modules that nothing calls. It does so only if all calls are known.
func warnOfUnusedExceptions(job Job, known factSets, found findings, report *Report) {
	if job.IsPartial || !known.hasFacts || len(report.Failures) > 0 {
		return
	}
	for _, key := range moduleExceptions(job.Request) {
		asProvider, _ := config.SplitEntry(key)
		isCalled := found.Facts[fact.ModulePackageKey(module.ExceptedPackage(key, job.Request.Tool))] != nil
		if !isCalled && !found.requires(asProvider) {
			report.warn("%s: this exception is not needed, since nothing calls that module. Remove it from MODULE.bazel",
				trust.ChangedLine(module.Shown(key)))
		}
	}
}
